// Installation: this machine's member, with its settings and what runs it. Every command finds it
// here. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/host/member_process.h"
#include "server/cli/host/supervisor.h"
#include "server/process/config/config.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server::cli {

// What the operator has said about the member. The first that is set counts.
struct MemberHints {
  std::vector<std::string> member_flags;
  std::string config_file;
  std::string keyring;
  std::string supervisor;  // for SupervisorNamed
  std::string data_dir;    // of a member that runs, or has a supervisor
  // The command is for a member that may be stopped, so one that happens to run counts for less.
  bool may_be_stopped = false;
  bool is_to_be_run = false;  // by this process, so no other process is meant
  // The command is about the cluster, so any of its members will do. ETCDCTL_ENDPOINTS chooses
  // among those that run.
  bool any_of_cluster = false;
  bool may_be_invalid = false;  // a member whose settings have errors is found too
  bool by_data_dir = true;      // false: the command's --data-dir means something else

  bool names_one() const {
    return !member_flags.empty() || !(config_file + keyring + supervisor + data_dir).empty();
  }
};

struct Installation {
  Config config;  // with the paths at which this process finds the files
  std::optional<keyring::Keyring> keyring;
  std::string config_file;  // empty: flags or variables
  Launch launch;
  SupervisorPtr supervisor;                      // null: the operator starts and stops it
  std::shared_ptr<const MemberProcess> process;  // null unless the settings were read from it
};

// Pintle's. Without hints or ETCD_* variables, it is the first of:
//   1. the package's member, if it runs;
//   2. a member that was migrated from etcd;
//   3. with `may_be_stopped`, the package's member, if it has data, a keyring or peers;
//   4. the only member that runs;
//   5. the package's member.
// NOT_FOUND: there is none.
absl::StatusOr<Installation> FindInstallation(const MemberHints& hints);

// Of a running etcd or Pintle.
absl::StatusOr<Installation> InstallationOf(MemberProcess process);

// Replaces the member's own paths with those at which this process finds the files.
void ResolvePathsIn(const MemberProcess& process, Config& config);

}  // namespace pintle::server::cli
