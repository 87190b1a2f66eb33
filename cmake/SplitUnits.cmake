# Where the largest units are split, so that an edit of one source is quick to rebuild
# (docs/decisions/0019-large-units.md). Each pattern makes one unit, and the remaining sources make another.
#
# Every further unit parses its headers and instantiates their templates again. So split only what tests/times shows to be
# too slow, and keep files together that use the same heavy headers, or call each other for every request.
set(split_pintle_member "^server/storage/" "/replica/(peers|member|timelines|recovery|snapshots)/")
set(split_pintle_etcd_cold "^server/(etcd|metrics)/")
set(split_pintle_kube "/kube/(handlers|meta|flowcontrol|request)/" "/kube/(storage|selection|registry|response|subresources)/")
set(split_pintle_kube_cold "/kube/(admission|authentication|authorization|webhook)/")
set(split_pintle_process_cold "/(webui|config|keyring)/")
set(split_pintle_server_cold
  "/cli/(past|undo|salvage|inspect)/"
  "/cli/(backup|certs|chart|cluster|member|status|upgrade)/")

set(split_replica_test "/replica/[a-h][^/]*$" "/replica/[i-p][^/]*$")
set(split_kube_test "/kube/handlers/" "/kube/(admission|allocator|apiextensions)/")
set(split_net_tests "/net/(http|http2|grpc)/")
