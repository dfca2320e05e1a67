# A webhook for every write.  The test fills in the port.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: everything}
webhooks:
- name: everything.example.com
  clientConfig: {url: "https://127.0.0.1:PORT/"}
  rules: [{operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"]}]
  failurePolicy: Fail
  sideEffects: None
  admissionReviewVersions: [v1]
