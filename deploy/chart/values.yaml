replicas: 3              # 1, 3, 5 or 7; change it to grow or shrink the cluster

# The objects are named after the release. Another name is another cluster, so choose it at installation.
nameOverride: ""         # RELEASE-THIS
fullnameOverride: ""     # only this
clusterDomain: cluster.local

image:
  repository: localhost/pintle/etcd
  tag: ""                # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []        # example: [{name: my-registry}]

# By default, a Job generates a keyring once, into the Secret NAME-keyrings. The members make their certificates from it.
keyringSecret: ""        # your own Secret with a keyring
keyringKey: ""           # its key; default: NAME-0.keyring. A pod that has a key POD.keyring uses that.
tls:
  secret: ""             # instead of a keyring: a Secret with ca.crt, tls.crt and tls.key
  issuerRef: {}          # instead of a keyring: cert-manager's issuer, which alone is trusted. Example: {kind: Issuer, name: store-ca}
  extraNames: []         # more host names and addresses for the certificates, such as a load balancer's
# Plain HTTP: every pod that reaches the members can read and change all data. A password does not protect the peer port;
# networkPolicy does.
insecure: false

auth:
  rootPasswordSecret: ""   # enables etcd's authentication; read when a pod starts
  rootPasswordKey: password
  requireClientCertificates: false  # in addition to the password

# Also serve the Kubernetes API on the Service's port 6443. Needs a keyring. Leave it off under a kube-apiserver.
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
  # By default, the keyring has the key that encrypts the archive, unless it is from release 1.3.0 or earlier. KEEP A COPY.
  keySecret: ""          # instead: a Secret with the key "key", from `openssl rand -base64 32`, or holding another keyring

restore:                 # it uses the archive's credentials and key
  automatic: false       # if all volumes are empty, restore the newest state of archive.url
  id: ""                 # a new ID replaces the cluster's data, once. Without one, only empty volumes are restored, if bootstrap is true.
  from: ""               # an archive's URL, a backup's (s3://….db), or its path in one of extraVolumeMounts; default with an ID: archive.url
  at: ""                 # for an archive: a revision or an RFC 3339 time, from `pintle archive list`
  series: ""             # if the archive holds several clusters
  allowUnencrypted: false  # read an unencrypted archive, although the cluster has a key
  acceptDataLoss: false  # restore although the log says that writes would be lost

backup:                  # those in a bucket are encrypted with the archive's key
  schedule: ""           # example: "0 * * * *"
  keep: 24
  claim: ""              # a PersistentVolumeClaim to write to
  url: ""                # or s3://BUCKET/PREFIX/?endpoint=URL&region=REGION
  credentialsSecret: ""  # default: archive.credentialsSecret

service:                 # for clients
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

serviceAccount:          # of the members and the backups
  name: ""               # an existing one; default: the chart creates NAME-members
  annotations: {}        # example: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/store"}
rbac:
  create: true           # with false, grant the rules of templates/access.yaml yourself

podMonitor:              # for the Prometheus Operator
  enabled: false
  interval: ""
  labels: {}
prometheusRule:          # Pintle's alerts, for the PodMonitor's metrics
  enabled: false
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
affinity: {}             # default: different nodes, if possible
topologySpreadConstraints: []  # labelSelector defaults to the members
# Also for backups to S3, which may need a CA or a token.
extraVolumes: []         # example: [{name: backups, persistentVolumeClaim: {claimName: etcd-backups}}]
extraVolumeMounts: []    # example: [{name: backups, mountPath: /backups}]

# The rest also applies to the pods of the Job and of the backups.
extraEnv: []             # example: [{name: HTTPS_PROXY, value: "http://proxy:3128"}]; not for the Job
podLabels: {}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
podSecurityContext: {}   # merged into the default, whose runAsUser, runAsGroup and fsGroup are 65532
platformAssignsUser: false  # leave those three out, as OpenShift requires
containerSecurityContext: {}  # merged into the default
