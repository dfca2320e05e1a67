# What docs/browse.md extracts.
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop, labels: {app: web}, annotations: {note: "a: \"b\""}}
data: {currency: EUR, "page.html": "<a href='x'>\n\t$y\n</a>\n"}
binaryData: {blob: AAH/}
