---
# Ships etcd's WAL, for: kubectl etcd-backup restore --at
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "@name@-archive"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: etcd-backup-archive}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: etcd-backup-archive, app.kubernetes.io/instance: "@name@"}
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcd-backup-archive, app.kubernetes.io/instance: "@name@"}
    spec:
      serviceAccountName: "@name@"
      automountServiceAccountToken: false
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions: [{key: "@node-label@", operator: Exists}]
            - matchFields: [{key: metadata.name, operator: In, values: ["@node@"]}]
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: "@taint@", operator: Exists, effect: "@effect@"}
      # leave a dead node at once, not after five minutes
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      containers:
      - name: archive
        image: "@image@"
        args:
        - archive
        - --direct
        - --timeout=1h
        - --quiet
        - "@arg@"
        env:   # to assume the role @s3-role@
        - {name: "@variable@", value: "@variable-value@"}
        envFrom:
        - secretRef: {name: "@secret@", optional: true}
        terminationMessagePolicy: FallbackToLogsOnError
        resources:
          requests: {cpu: 10m, memory: 32Mi}
          limits: {memory: 256Mi}   # it takes a snapshot now and then
        securityContext:
          runAsUser: 0
          runAsGroup: 0
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
            add: [DAC_OVERRIDE]   # the WAL may belong to etcd's user
          seccompProfile: {type: RuntimeDefault}
        volumeMounts:
        - {name: wal, mountPath: "@wal-directory@", readOnly: true}
        - {name: "@volume@", mountPath: "@file@", readOnly: true}
        - {name: "@token-volume@", mountPath: /var/run/secrets/s3, readOnly: true}
        - {name: "@ca-volume@", mountPath: /s3-ca, readOnly: true}
      volumes:
      - {name: wal, hostPath: {path: "@wal-directory@", type: Directory}}
      - {name: "@volume@", hostPath: {path: "@file@", type: "@file-type@"}}
      - {name: "@token-volume@", projected: {sources: [{serviceAccountToken: {path: token, audience: sts.amazonaws.com}}]}}
      - {name: "@ca-volume@", configMap: {name: "@name@-s3-ca"}}
