// When `pintle member recover`, `pintle member resume` and --force-new-cluster may go ahead, and
// what they would lose. Pure. Errors are FAILED_PRECONDITION, with advice. The plans have warnings
// and losses, and the caller adds the steps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/core/plan.h"
#include "server/cli/member/archive_lead_rules.h"
#include "server/health/survey.h"
#include "server/process/config/config.h"
#include "server/replica/timelines/fork.h"

namespace pintle::server::cli {

struct RecoveryFacts {
  uint64_t self = 0;                       // the member whose data this machine has
  std::optional<health::Survey> survey{};  // nullopt: no member responds
  bool is_stopped = false;                 // no process holds this machine's data directory
  bool has_fresh_request = false;          // from an earlier run of the command
  std::string supervisor{};                // its name; empty: there is none
};

// Reading the archive can take ten seconds, so a rule asks only if the result matters.
using ReadArchiveLead = absl::FunctionRef<std::optional<ArchiveLead>()>;

// The member is in the state that a recovery leads to.
bool IsServingAlone(const RecoveryFacts& facts);
absl::StatusOr<Plan> DecideRecovery(const Config& config, const RecoveryFacts& facts,
                                    ReadArchiveLead read_archive);
// Adds a loss or, if the archive's writes may be a clone's, a warning.
void NoteArchiveLead(const std::optional<ArchiveLead>& lead, Plan& plan);

// When a recovery was requested. `now` is by the boot's monotonic clock.
std::string RequestStamp(const std::string& boot_id, absl::Time now);
// A request lasts ten minutes. A reboot ends it, since no clock can be trusted to say how long that
// took.
bool IsRequestFresh(const std::string& stamp, const std::string& boot_id, absl::Time now);
// At the member's start. The other members may have run again since the request was made, and the
// recovery would then drop their writes. Empty: the request still holds.
std::string WhyRequestIsOutdated(const health::Survey& survey, uint64_t self, bool accepts_loss,
                                 ReadArchiveLead read_archive);

// The operator has set --force-new-cluster, so no command has checked what it loses.
bool IsUncheckedForcedStart(const Config& config);
// Of such a start on a directory without Pintle's data.
std::vector<Loss> LossesOfForcedEmptyStart(const Config& config, bool has_etcd_files);

// `fork`: as recorded in `data_dir`, with the members that have left the stopped side since.
absl::StatusOr<Plan> DecideResume(const std::optional<replica::Fork>& fork,
                                  const std::string& data_dir);

}  // namespace pintle::server::cli
