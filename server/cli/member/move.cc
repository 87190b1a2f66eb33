// Giving a member another address or name. The cluster's list is changed separately, since that
// needs a quorum, which may be lost with the addresses.
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/joiner.h"
#include "server/cli/member/procedures.h"
#include "server/process/keyring/member_addresses.h"

namespace pintle::server::cli {

absl::StatusOr<Plan> PlanMove(const Installation& installation, const Connector& connector,
                              const std::string& name, const std::vector<std::string>& hosts) {
  const Config& config = installation.config;
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  if (!identity)
    return Obstacle("found no member's data in " + config.data_dir, "Use `pintle cluster join`.");
  if (!config.implied.peers)
    return Obstacle("the member's URLs are in its settings", "Change them there, and restart it.");
  PINTLE_ASSIGN_OR_RETURN(const std::optional<JoinRecord> earlier, ReadJoinRecord(config));
  JoinRecord record = RecordOf(installation, name.empty() ? config.name : name,
                               keyring::WithSharedHosts(hosts, installation.keyring->members));
  record.peer_urls = config.join_peer_urls;
  record.is_unfinished = earlier && earlier->is_unfinished;
  PINTLE_ASSIGN_OR_RETURN(const Config moved, ConfigWith(installation, record));
  Plan plan{.is_dangerous = true};
  if (CheckStopped(config).ok() &&
      FetchFacts(connector, config.initial_advertise_peer_urls[0]).ok()) {
    return Obstacle("a member still runs at " + config.initial_advertise_peer_urls[0],
                    "If this machine is a copy of it, disable Pintle there first.");
  }
  if (moved.name != config.name || moved.own_hosts != config.own_hosts) {
    plan.steps.push_back(
        {absl::StrCat("note that ", moved.name, " is at ", absl::StrJoin(record.hosts, ",")),
         [&installation, record] { return WriteJoinRecord(installation, record); }});
  }
  // An earlier run may have ended before the restart.
  const std::string& url = moved.initial_advertise_peer_urls[0];
  if (plan.steps.empty() && FetchFacts(connector, url).ok())
    return Plan{.notes = {"The member has that address; nothing to do."}};
  if (installation.supervisor == nullptr) {
    plan.notes.emplace_back("Restart the member.");
  } else {
    plan.steps.insert(plan.steps.end(), {StopStep(installation), StartStep(installation)});
  }
  plan.notes.push_back(
      absl::StrCat("Then run `etcdctl member update ", absl::Hex(identity->member_id),
                   " --peer-urls=", base::ShellWord(url),
                   "`. If the cluster has no quorum, `pintle status` says what to do first."));
  return plan;
}

}  // namespace pintle::server::cli
