#include "server/cli/upgrade/store_probe.h"

#include <memory>
#include <string>

#include "base/status_macros.h"
#include "server/cli/client/connector.h"
#include "server/cli/client/live_keys.h"

namespace pintle::server::cli {

bool IsMemberRunning(const Installation& member) {
  return member.process != nullptr ||
         (!member.config.data_dir.empty() && MemberProcess::Find(member.config.data_dir).ok());
}

absl::StatusOr<bool> StoreHasObjects(const Installation& member) {
  // Another program may listen on a stopped member's port.
  if (!IsMemberRunning(member)) return absl::UnavailableError("the member is not running");
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(member, {}));
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client,
                          connector.Connect(LocalClientUrl(member.config)));
  bool has_objects = false;
  const auto note = [&has_objects](const kv::KeyValueView&) { has_objects = true; };
  PINTLE_RETURN_IF_ERROR(
      ForEachLiveKey(*client, PrefixRange("/registry/namespaces/default"), note).status());
  return has_objects;
}

}  // namespace pintle::server::cli
