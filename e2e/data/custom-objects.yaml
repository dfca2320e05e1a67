# Objects of custom-resources.yaml.
apiVersion: example.com/v1
kind: Widget
metadata: {name: w1}
---
apiVersion: example.com/v1
kind: Gadget
metadata: {name: g1}
