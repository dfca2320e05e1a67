apiVersion: v1
kind: Config
current-context: other
contexts:
- {name: c, context: {cluster: prod, user: token, namespace: shop}}
- {name: other, context: {cluster: prod, user: certificate}}
clusters:
- name: prod
  cluster: {server: "https://192.0.2.1:6443", certificate-authority-data: Y2E=, tls-server-name: api}
users:
- {name: token, user: {token: abc}}
- {name: certificate, user: {client-certificate-data: Y3J0, client-key-data: a2V5}}
