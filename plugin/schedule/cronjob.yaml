# Snapshots of etcd, made by: kubectl etcd-backup schedule
apiVersion: v1
kind: Namespace
metadata:
  name: "@namespace@"
  labels:
    # the job reads etcd's certificates on its node, which the levels baseline and restricted forbid
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "@name@"
  namespace: "@namespace@"
---
# The job records its outcome here, for: kubectl etcd-backup status
apiVersion: v1
kind: ConfigMap
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: etcd-backup}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "@name@"
  namespace: "@namespace@"
rules:
- {apiGroups: [""], resources: [configmaps], resourceNames: ["@cronjob@"], verbs: [patch]}
- {apiGroups: [batch], resources: [cronjobs], resourceNames: ["@cronjob@"], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "@name@"
  namespace: "@namespace@"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "@name@"}
subjects:
- {kind: ServiceAccount, name: "@name@", namespace: "@namespace@"}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: etcd-backup}
spec:
  schedule: "@cron@"
  timeZone: "@time-zone@"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      activeDeadlineSeconds: 10800
      backoffLimit: 0   # save retries by itself, see --retry
      podFailurePolicy:
        rules:
        # if the node is drained, start again on another node
        - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
      template:
        metadata:
          labels: {app.kubernetes.io/name: etcd-backup}
        spec:
          serviceAccountName: "@name@"
          restartPolicy: Never
          hostNetwork: true   # etcd's port may be open to control planes only; and it works without a pod network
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
          containers:
          - name: save
            image: "@image@"
            args:
            - save
            - --direct
            - --retry=1h
            - --timeout=1h
            - --quiet
            - "@arg@"
            - "@save-arg@"
            env:   # to assume the role @s3-role@
            - {name: "@variable@", value: "@variable-value@"}
            envFrom:
            # for S3: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION ...; for Azure Blob: AZURE_STORAGE_SAS_URL
            - secretRef: {name: "@secret@", optional: true}
            terminationMessagePolicy: FallbackToLogsOnError
            resources:
              requests: {cpu: 100m, memory: 64Mi}
              limits: {memory: 256Mi}
            securityContext:
              runAsUser: 0   # only root can read etcd's key
              runAsGroup: 0
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities:
                drop: [ALL]
                add: ["@capability@"]   # the key may belong to etcd's user
              seccompProfile: {type: RuntimeDefault}
            volumeMounts:
            - {name: "@volume@", mountPath: "@file@", readOnly: true}
            - {name: "@token-volume@", mountPath: /var/run/secrets/s3, readOnly: true}
            - {name: "@ca-volume@", mountPath: /s3-ca, readOnly: true}
          volumes:
          - {name: "@volume@", hostPath: {path: "@file@", type: "@file-type@"}}
          - {name: "@token-volume@", projected: {sources: [{serviceAccountToken: {path: token, audience: sts.amazonaws.com}}]}}
          - {name: "@ca-volume@", configMap: {name: "@name@-s3-ca"}}
