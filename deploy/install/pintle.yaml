# Settings of the Pintle member that systemd runs. Names and meanings are etcd's: an etcd's own file works here.
# What stands behind "#" is the default, or an example where it says so. `systemctl restart pintle` makes a change count.
# pintle(1) explains every setting.
#
# Who prefers etcd's ETCD_* variables writes them to /etc/default/pintle, with the line ETCD_CONFIG_FILE= before them:
# a member takes its settings from a file or from variables, never from both.

# This member. Its data lies below data-dir; the log may lie on a disk of its own.
name: default
data-dir: /var/lib/pintle
#wal-dir: /srv/pintle-log                       # example

# Where it listens, and the addresses that clients and the other members are told.
# To serve other machines: http://0.0.0.0:2379, and an address that they can reach in advertise-client-urls.
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380
#listen-metrics-urls: http://localhost:2381     # example

# The cluster, as it is at the first start; later starts read it from data-dir, and `etcdctl member` changes it.
# Of three members, each has the same list: m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
initial-cluster: default=http://localhost:2380
#initial-cluster-state: new                     # existing: for a member that joins a cluster that is there
#initial-cluster-token: etcd-cluster

# Size and history. Kubernetes compacts by itself; other users want a retention.
#quota-backend-bytes: 2147483648
#auto-compaction-mode: periodic
#auto-compaction-retention: 0                   # 1h keeps one hour

# Milliseconds. Members that are far apart want more of both.
#heartbeat-interval: 100
#election-timeout: 1000

# TLS for clients, with https:// in the URLs above. The user pintle must be able to read the files.
#client-transport-security:
#  cert-file: /etc/pintle/server.crt            # example
#  key-file: /etc/pintle/server.key             # example
#  client-cert-auth: true                       # example
#  trusted-ca-file: /etc/pintle/ca.crt          # example

# The same between members.
#peer-transport-security:
#  cert-file: /etc/pintle/peer.crt              # example
#  key-file: /etc/pintle/peer.key               # example
#  client-cert-auth: true                       # example
#  trusted-ca-file: /etc/pintle/ca.crt          # example

# A member's file of `pintle certs`: then URLs, members and TLS above need no settings. Leave them out.
#keyring: /etc/pintle/keyring                   # example

# The Kubernetes API. Without a keyring it serves everybody on this machine, and nobody else.
#api-listen-url: http://127.0.0.1:6443          # example

# Its audit log, off without a path. The default would keep every full file of 100 MB.
#api-audit-log-path: /var/lib/pintle/audit/audit.log  # example
api-audit-log-maxbackup: 10

#log-level: info
