// The operator's procedures. Each runs its checks, and returns the steps that remain. The steps
// refer to `installation` and `connector`. Errors carry advice (base/advice.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/client/connector.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/installation.h"
#include "server/convert/backup/restore.h"
#include "server/health/join_rules.h"

namespace pintle::server::cli {

struct JoinRequest {
  std::string replaced;  // a name or an ID
  // Without `replaced`: whom it replaces (health::FindLostMember).
  enum class Lost : uint8_t { kNobody, kOwn, kAny } lost = Lost::kNobody;
  // Where the cluster is. Without either, it is searched for.
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  // Empty: the settings already describe the new member.
  std::string name;
  std::vector<std::string> hosts;
  bool check_address = true;
  bool saves_backup = true;  // of writes that the cluster lacks
};
// Makes this machine a member.
absl::StatusOr<Plan> PlanJoin(const Installation& installation, const Connector& connector,
                              const JoinRequest& request);

// The initial members' URLs without `own`, where an unrelated member may run.
std::vector<std::string> OtherPeerUrls(const Config& config, const std::vector<std::string>& own);
health::OwnData OwnDataOf(const Config& config);

absl::StatusOr<Plan> PlanRemove(const Installation& installation, const Connector& connector,
                                const std::string& name);
// `name`: empty to keep it.
absl::StatusOr<Plan> PlanMove(const Installation& installation, const Connector& connector,
                              const std::string& name, const std::vector<std::string>& hosts);

struct RecoverRequest {
  bool keeps_revisions = false;
  bool accepts_loss = false;
};
// Makes this machine's member the only one, after the others are lost.
absl::StatusOr<Plan> PlanRecover(const Installation& installation, const Connector& connector,
                                 RecoverRequest request);
// Starts a member that has yielded to another timeline, which then yields in turn.
absl::StatusOr<Plan> PlanResume(const Installation& installation, const Connector& connector);

// Lets a member without data found a cluster, whatever the others and the archive have.
absl::StatusOr<Plan> PlanStartEmpty(const Installation& installation, const Connector& connector);

// At a member's start: changes `config` if PlanRecover has asked for a recovery that is still
// needed, and removes the request. Refuses a --force-new-cluster that would lose writes.
absl::Status PrepareRecovery(Config& config);

// Whether `client` has reached Pintle and, as far as its files tell, `member`, which may be null.
absl::Status CheckIsIntendedMember(Client& client, const Installation* member);
// One of the endpoints is the member's, or responds as a member of its cluster.
bool ListsClusterOf(const Installation& member, const Connector& connector,
                    const std::vector<std::string>& endpoints);

struct RestoreRequest {
  std::string file;
  // For messages: what is restored, and how the other members get the same.
  std::string name;
  std::string for_others = "from the same file";
  bool is_latest = false;  // the archive's newest state, and not one that the operator has chosen
  bool skip_hash_check = false;
  int64_t bump_revision = 0;     // above 0, older revisions are also marked as compacted
  bool raises_revision = false;  // by the clock, when the cluster starts
  bool saves_backup = true;      // of the data that is replaced
  bool alone = false;            // whatever members the settings list
  std::string address;           // this machine's, if the keyring does not tell it
  bool dry_run = false;
  backup::Progress progress;
};
// Replaces this machine's data with a backup.
absl::StatusOr<Plan> PlanRestore(const Installation& installation, const Connector& connector,
                                 const RestoreRequest& request);

// For a restore into the member that `config` describes.
backup::RestoreOptions RestoreOptionsFor(const Config& config, const RestoreRequest& request);
// Prints where and when the backup was taken, as far as it says, to standard error.
absl::Status ReportOrigin(const backup::EtcdSnapshot& snapshot);
// Opens and verifies the file, and keeps it open.
absl::StatusOr<std::unique_ptr<backup::EtcdSnapshot>> OpenBackup(storage::FileSystem& files,
                                                                 const RestoreRequest& request);

}  // namespace pintle::server::cli
