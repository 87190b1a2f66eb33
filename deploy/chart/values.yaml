image:
  repository: localhost/pintle/etcd
  tag: ""                # default: the chart's appVersion
  downgradeFrom: ""      # with an older tag: the tag that has been running, which converts each volume back
  pullPolicy: IfNotPresent
  pullSecrets: []        # example: [{name: my-registry}]

# Mutual TLS needs a Secret with the keys RELEASE-0.keyring to RELEASE-2.keyring, from `pintle certs`.
keyringSecret: ""        # default: RELEASE-keyrings
# Plain HTTP without keyrings: every pod that reaches the members can read and change all data.
insecure: false
# Also serve the Kubernetes API on the Service's port 6443. Needs keyrings.
kubernetesApi: false
# Members with empty volumes that reach no running cluster found one. Set it to false after the first start: two members
# that lose their volumes while the third is down could otherwise start an empty cluster.
bootstrap: true
# After the loss of two volumes: the surviving pod's name. It then runs alone, as the only member, until this is empty again.
recoverFrom: ""

storage:                 # of each member; Kubernetes does not let an upgrade change these
  size: 8Gi
  className: ""          # default: the cluster's

# More flags, without the dashes. Example: {auto-compaction-retention: 1h, quota-backend-bytes: 4294967296}
settings: {}

resources:               # a member sizes its caches by the memory limit
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 2Gi}
nodeSelector: {}
tolerations: []
affinity: {}             # default: different nodes, if possible
