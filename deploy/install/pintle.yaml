# Configuration of the Pintle member that systemd runs. The keys are etcd's, so an etcd configuration file works too.
# Commented-out values are defaults unless marked as examples. Apply changes with `systemctl restart pintle`.
# pintle(1) explains every setting.
#
# To use etcd's ETCD_* environment variables instead, put them in /etc/default/pintle after the line ETCD_CONFIG_FILE=
# A member reads its settings from a file or from environment variables, never from both: a variable beside this file stops the start.

# Member name and data directory. The WAL can be placed on a separate disk.
name: default
data-dir: /var/lib/pintle
#wal-dir: /srv/pintle-log                       # example

# Listen addresses, and the addresses advertised to clients and peers.
# To serve other machines, listen on http://0.0.0.0:2379 and set advertise-client-urls to an address they can reach.
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380
#listen-metrics-urls: http://localhost:2381     # example

# Initial membership, used at the first start only. After that it is stored in data-dir and changed with `etcdctl member`.
# Every member needs the same list: m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
initial-cluster: default=http://localhost:2380
#initial-cluster-state: new                     # "existing" to join a running cluster
#initial-cluster-token: etcd-cluster

# Quota and history. Kubernetes compacts automatically; for other workloads, set a retention.
#quota-backend-bytes: 2147483648
#auto-compaction-mode: periodic
#auto-compaction-retention: 0                   # 1h keeps one hour

# Continuous archive of all writes, to a directory or to S3. "none" turns off the warning that there is no archive.
# Keep the key even without a value: once the file has one of Pintle's own keys, a misspelt or repeated key stops the start.
archive:
#archive: s3://backups/pintle?region=eu-west-1  # example
#archive-credentials-file: /etc/pintle/s3       # example
#archive-key-file: /etc/pintle/archive.key      # example
#archive-retention: 168h

# In milliseconds. Increase both if the latency between members is high.
#heartbeat-interval: 100
#election-timeout: 1000

# TLS for clients, with https:// in the URLs above. The user pintle must be able to read the files.
#client-transport-security:
#  cert-file: /etc/pintle/server.crt            # example
#  key-file: /etc/pintle/server.key             # example
#  client-cert-auth: true                       # example
#  trusted-ca-file: /etc/pintle/ca.crt          # example

# TLS between members.
#peer-transport-security:
#  cert-file: /etc/pintle/peer.crt              # example
#  key-file: /etc/pintle/peer.key               # example
#  client-cert-auth: true                       # example
#  trusted-ca-file: /etc/pintle/ca.crt          # example

# This member's keyring from `pintle certs`. It replaces the URL, membership and TLS settings above: remove them.
#keyring: /etc/pintle/keyring                   # example

# The Kubernetes API. A keyring enables it on port 6443, except on the store of a kube-apiserver.
# This example serves it to all local users, without authentication.
#api-listen-url: http://127.0.0.1:6443          # example

# API audit log, disabled unless a path is set. Files rotate at 100 MB; without maxbackup all are kept.
#api-audit-log-path: /var/lib/pintle/audit/audit.log  # example
#api-audit-log-maxbackup: 10                    # example

#log-level: info
