// When `pintle snapshot restore` refuses, and what it would lose. Pure. Errors carry advice. `urls`
// are always the peer URLs of this machine's member.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/core/plan.h"
#include "server/health/own_data.h"
#include "server/health/survey.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {

// Whether the restored cluster has the initial members, or only this one.
struct RestoreScope {
  bool lacks_list = false;      // the members share a keyring, which does not list them
  bool is_asked_alone = false;  // --alone
  bool has_address = false;     // --address

  bool is_alone() const { return lacks_list || is_asked_alone; }
};
absl::Status CheckMayRestoreWithOthers(const Config& config, const RestoreScope& scope);
// `members`: the peer URLs of the cluster that this machine was last in. `has_joined`: its join
// record has its address.
absl::Status CheckMayRestoreAlone(const Config& config, const RestoreScope& scope,
                                  const std::vector<std::string>& members, bool has_joined);

// Members that are restored with different lists do not form a cluster. So a cluster that still has
// a quorum must have no member beyond `restored`. `identity`: of this machine's data.
absl::Status CheckNoRunningMemberIsLeftOut(const health::Survey& survey,
                                           const std::vector<InitialMember>& restored,
                                           bool has_keyring,
                                           const std::optional<storage::DataDirIdentity>& identity);

// For a restore of the archive's newest state. A member that runs without a quorum passes the check
// above, but may have writes that it could not archive. Each such member adds a loss.
void NoteNewerMembers(const health::Survey& survey, const std::vector<std::string>& urls,
                      const health::Successor& successor, Plan& plan);

// A restored cluster raises its revision by the clock, which may leave it below the revisions that
// clients have seen from this machine's data.
enum class UsedRevisions : uint8_t {
  kPassed,
  kPassedSoon,  // within a minute, as after a burst of writes
  kOutOfReach,  // as after a restore with --bump-revision
};
// `restored`: the backup's revision, with the bump.
UsedRevisions CompareUsedRevisions(int64_t used, int64_t restored, absl::Time now);
Loss LossOfUsedRevisions(int64_t used, int64_t of_backup);

// For --if-new: the cluster lists the member as an initial one, and has never seen it run.
bool AwaitsFirstStart(const health::Survey& survey, const std::vector<std::string>& urls);
// `series`: the one that has gone on from the backup `name`, as archive::FindOwnSeries returns it.
absl::Status CheckArchiveHasNoLaterWrites(const absl::StatusOr<std::optional<std::string>>& series,
                                          const std::string& name);

}  // namespace pintle::server::cli
