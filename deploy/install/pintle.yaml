# Configuration of the Pintle member that systemd runs. The keys are etcd's, and an etcd configuration file works unchanged.
# Commented values are the defaults, unless marked as examples. Run `systemctl restart pintle` after a change.
# pintle(1) describes every setting.
#
# To use etcd's ETCD_* environment variables instead, put them in /etc/default/pintle after the line ETCD_CONFIG_FILE=
# A member reads either a file or the variables, never both.

# The member's name and data directory. The WAL can be on a separate disk.
name: default
data-dir: /var/lib/pintle
#wal-dir: /srv/pintle-log                       # example

# Listen addresses, and the addresses advertised to clients and peers.
# To serve other machines, listen on http://0.0.0.0:2379 and advertise an address that they can reach.
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380
#listen-metrics-urls: http://localhost:2381     # example

# Membership at the first start. Later starts read it from data-dir, and `etcdctl member` changes it.
# All members have the same list, for example: m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
initial-cluster: default=http://localhost:2380
#initial-cluster-state: new                     # or existing, to join a running cluster
#initial-cluster-token: etcd-cluster

# Quota and history. Kubernetes compacts the history itself; for other clients, set a retention.
#quota-backend-bytes: 2147483648
#auto-compaction-mode: periodic
#auto-compaction-retention: 0                   # 1h keeps one hour

# In milliseconds. Raise both if the latency between members is high.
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

# A keyring from `pintle certs`. It provides the name, URLs, membership and TLS: remove those settings above.
#keyring: /etc/pintle/keyring                   # example

# The Kubernetes API. Without a keyring it serves only this machine, without authentication.
#api-listen-url: http://127.0.0.1:6443          # example

# The API's audit log, which is off without a path. The default of maxbackup would keep every rotated file of 100 MB.
#api-audit-log-path: /var/lib/pintle/audit/audit.log  # example
api-audit-log-maxbackup: 10

#log-level: info
