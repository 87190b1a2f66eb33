#include "server/cli/upgrade/store_probe.h"

#include <memory>
#include <string>

#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/client/connector.h"
#include "server/cli/client/live_keys.h"
#include "server/kube/storage/server_leases.h"
#include "server/kube/storage/stored_decoder.h"

namespace pintle::server::cli {

bool IsMemberRunning(const Installation& member) {
  return member.process != nullptr ||
         (!member.config.data_dir.empty() && MemberProcess::Find(member.config.data_dir).ok());
}

absl::StatusOr<StoreUse> ProbeStore(const Installation& member) {
  // Another program may listen on a stopped member's port.
  if (!IsMemberRunning(member)) return absl::UnavailableError("the member is not running");
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(member, {}));
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client,
                          connector.Connect(LocalClientUrl(member.config)));
  StoreUse use;
  const auto note = [&use](const kv::KeyValueView& pair) {
    if (pair.key.starts_with(kube::kServerLeases)) {
      use.has_kube_apiserver = use.has_kube_apiserver || !kube::IsOwnValue(pair.value);
    } else {
      use.has_objects = true;
    }
  };
  for (const kv::KeyRange& range :
       {PrefixRange("/registry/namespaces/default"), kube::ServerLeaseRange()})
    PINTLE_RETURN_IF_ERROR(ForEachLiveKey(*client, range, note).status());
  PINTLE_ASSIGN_OR_RETURN(const etcdserverpb::StatusResponse status, client->MemberStatus());
  use.used_bytes = status.dbsizeinuse();
  return use;
}

}  // namespace pintle::server::cli
