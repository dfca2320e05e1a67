---
apiVersion: v1
kind: ConfigMap
metadata:
  name: "@name@-drill"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: etcd-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: "@name@-drill"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: etcd-backup}
spec:
  schedule: "@drill-cron@"
  timeZone: "@time-zone@"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 86400
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      activeDeadlineSeconds: 10800
      backoffLimit: 2
      template:
        metadata:
          labels: {app.kubernetes.io/name: etcd-backup}
        spec:
          serviceAccountName: "@name@"
          restartPolicy: Never
          affinity:   # these nodes already have the cluster data and the etcd image
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms:
                - matchExpressions: [{key: "@node-label@", operator: Exists}]
                - matchFields: [{key: metadata.name, operator: In, values: ["@node@"]}]
          tolerations:
          - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
          - {key: "@taint@", operator: Exists, effect: "@effect@"}
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile: {type: RuntimeDefault}
          containers:
          - name: drill
            image: "@image@"
            args:
            - drill
            - latest
            - --local
            - --members=1
            - --scratch=/scratch
            - --etcd=/etcd/usr/local/bin/etcd
            - --etcdutl=/etcd/usr/local/bin/etcdutl
            - --timeout=1h
            - --quiet
            - "@drill-arg@"
            env:
            - {name: TMPDIR, value: /scratch}   # where the WAL is replayed
            - {name: "@variable@", value: "@variable-value@"}
            envFrom:
            - secretRef: {name: "@secret@", optional: true}
            terminationMessagePolicy: FallbackToLogsOnError
            resources:
              requests: {cpu: 100m, memory: 512Mi}
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            volumeMounts:
            - {name: etcd, mountPath: /etcd, readOnly: true}
            - {name: scratch, mountPath: /scratch}
            - {name: keys, mountPath: /keys, readOnly: true}
            - {name: "@token-volume@", mountPath: /var/run/secrets/s3, readOnly: true}
            - {name: "@ca-volume@", mountPath: /s3-ca, readOnly: true}
          volumes:
          - {name: etcd, image: {reference: "@etcd-image@", pullPolicy: IfNotPresent}}
          - {name: scratch, emptyDir: {medium: Memory}}   # holds all the cluster's Secrets
          - {name: keys, secret: {secretName: "@drill-secret@", defaultMode: 288, optional: true}}   # 0440
          - {name: "@token-volume@", projected: {sources: [{serviceAccountToken: {path: token, audience: sts.amazonaws.com}}]}}
          - {name: "@ca-volume@", configMap: {name: "@name@-s3-ca"}}
