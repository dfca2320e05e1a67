---
# The CA of the S3 server
apiVersion: v1
kind: ConfigMap
metadata:
  name: "@name@-s3-ca"
  namespace: "@namespace@"
data:
  ca.crt: "@s3-ca@"
