replicas: 3              # 1, 3, 5 or 7; set it at installation

image:
  repository: localhost/pintle/etcd
  tag: ""                # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []        # example: [{name: my-registry}]

# Mutual TLS needs a Secret with the keys RELEASE-0.keyring, RELEASE-1.keyring and so on, from `pintle certs`.
keyringSecret: ""        # default: RELEASE-keyrings
# Plain HTTP without keyrings: every pod that reaches the members can read and change all data.
insecure: false
# Also serve the Kubernetes API on the Service's port 6443. Needs keyrings. Leave it off under a kube-apiserver.
kubernetesApi: false
# The pods found a cluster if all of their volumes are empty, and the archive does not hold this cluster.
# With false, they only ever join a running one.
bootstrap: true
# After the loss of most volumes: a surviving pod's name. It then runs alone, as the only member, until this is empty again.
recoverFrom: ""

storage:                 # of each member; Kubernetes does not let an upgrade change these
  size: 8Gi
  className: ""          # default: the cluster's

archive:
  url: ""                # s3://BUCKET/PREFIX?endpoint=URL&region=REGION, or a directory in one of extraVolumeMounts
  retention: ""          # default: 168h
  credentialsSecret: ""  # with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; read when a pod starts
  keySecret: ""          # with the key "key", from `openssl rand -base64 32`; without it, the archive is not encrypted

# If all volumes are empty and bootstrap is true, the members start from this. It uses the archive's two Secrets.
restore:
  from: ""               # an archive's URL, or the path of a Pintle or etcd backup in one of extraVolumeMounts
  at: ""                 # required for an archive and several replicas: a revision or an RFC 3339 time, from `pintle archive list`
  series: ""             # if the archive holds several clusters
  allowUnencrypted: false  # read an archive without a key, although archive.keySecret is set
  acceptDataLoss: false  # restore although this state has been restored before, and the archive has later writes

extraVolumes: []         # example: [{name: backups, persistentVolumeClaim: {claimName: etcd-backups}}]
extraVolumeMounts: []    # example: [{name: backups, mountPath: /backups}]

podMonitor:              # for the Prometheus Operator
  enabled: false
  interval: ""
  labels: {}

networkPolicy:           # only members reach the peer port
  enabled: false
  clients: []            # NetworkPolicy peers; default: the pods of this namespace
  monitoring: []         # likewise, for the metrics port

# More flags, without the dashes. Example: {auto-compaction-retention: 1h, quota-backend-bytes: 4294967296}
settings: {}

resources:               # a member sizes its caches by the memory limit
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 2Gi}
nodeSelector: {}
tolerations: []
affinity: {}             # default: different nodes, if possible
