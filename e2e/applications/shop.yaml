# The applications of lib/applications.bash.  Every container runs `app`, with its role as the
# argument.  This is one List, so that its items can share YAML anchors.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {fixture: shop}}}
# The clients and the provisioner outlive an accident that takes the shop.
- {apiVersion: v1, kind: Namespace, metadata: {name: shop-outside, labels: {fixture: shop}}}

- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: invoices, namespace: shop}
  spec:
    schedule: 0 0 1 1 *
    timeZone: Etc/UTC
    jobTemplate:
      spec:
        template:
          spec:
            restartPolicy: Never
            volumes:
            - &ledger {name: ledger, hostPath: {path: /var/ledger, type: DirectoryOrCreate}}
            containers:
            - <<: &app
                name: app
                image: localhost/shop:test
                imagePullPolicy: Never
                env:
                - {name: VERSION, value: v1}
                - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
                - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                - {name: JOB, valueFrom: {fieldRef: {fieldPath: "metadata.labels['job-name']"}}}
              args: [job]
              volumeMounts: [&in-ledger {name: ledger, mountPath: /ledger}]

- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 2}}
    selector: &web {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
           labelSelector: *web}
        volumes: [*ledger]
        containers:
        - <<: *app
          args: [web]
          volumeMounts: [*in-ledger]
          readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 2, timeoutSeconds: 20}
          # It serves on until every kube-proxy has heard that it ends.
          lifecycle: {preStop: {sleep: {seconds: 15}}}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80}]}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: web, namespace: shop}
  spec: {maxUnavailable: 1, selector: *web}

- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: shop}
  spec:
    selector: {matchLabels: {app: db}}
    volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        storageClassName: directories
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Mi}}
    template:
      metadata: {labels: {app: db}}
      spec:
        volumes: [*ledger]
        containers:
        - <<: *app
          args: [database]
          volumeMounts: [*in-ledger, {name: data, mountPath: /data}]

- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: client, namespace: shop-outside}
  spec:
    selector: {matchLabels: {app: client}}
    template:
      metadata: {labels: {app: client}}
      spec:
        tolerations: [{operator: Exists}]
        dnsConfig: {options: [{name: timeout, value: "10"}]}
        volumes: [*ledger]
        containers:
        - <<: *app
          args: [client]
          volumeMounts: [*in-ledger]

- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: directories, labels: {fixture: shop}}
  provisioner: shop.test/directories
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: provisioner, namespace: shop-outside}}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: shop-provisioner, labels: {fixture: shop}}
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: ClusterRole
    name: system:persistent-volume-provisioner
  subjects: [{kind: ServiceAccount, name: provisioner, namespace: shop-outside}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: provisioner, namespace: shop-outside}
  spec:
    selector: {matchLabels: {app: provisioner}}
    template:
      metadata: {labels: {app: provisioner}}
      spec:
        serviceAccountName: provisioner
        volumes:
        - *ledger
        - {name: storage, hostPath: {path: /var/storage, type: Directory}}
        - {name: kubectl, hostPath: {path: /usr/bin/kubectl, type: File}}
        containers:
        - <<: *app
          args: [provisioner]
          volumeMounts:
          - *in-ledger
          - {name: storage, mountPath: /var/storage}
          - {name: kubectl, mountPath: /bin/kubectl, readOnly: true}
