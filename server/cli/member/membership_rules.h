// When a member may be removed or start empty, and when it has to join again. Pure. Errors are
// FAILED_PRECONDITION, with advice. The rules of `member add` and `replace` are in
// server/health/join_rules.h, since the simulator runs them too. `urls` are always the peer URLs of
// this machine's member.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/health/join_rules.h"
#include "server/health/survey.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {

// `removed`: the member that `name` means; null: there is none. The caller adds the steps.
absl::StatusOr<Plan> DecideRemoval(const health::Survey& survey, const std::string& name,
                                   const health::MemberReport* removed);

// `is_empty`: the member would found a cluster, for all that its data directory says.
absl::Status CheckMayStartEmpty(const Config& config, bool is_empty);
// A member that responds has data, unless its cluster is still waiting for this member's first
// start.
absl::Status CheckNoMemberHasData(const health::Survey& survey,
                                  const std::vector<std::string>& urls);

// A replacement takes its predecessor's role, so that the quorum does not change.
bool JoinsAsLearner(const health::JoinSteps& steps);

// The timeline of this machine's data; nullopt: it has none that can be read. Reading it opens the
// store, so a rule asks only if the cluster has been restored.
using ReadOwnTimeline = absl::FunctionRef<std::optional<replica::Timeline>()>;
// For `member add`. A restore lists the members that it has left out under their old IDs, so their
// data looks as if it belonged to the cluster, but it must be replaced.
bool PrecedesRestore(const health::Survey& survey, const std::vector<std::string>& urls,
                     ReadOwnTimeline read_own);
// For a pod, which replaces its data without an operator. That needs more evidence: the restored
// cluster serves, and this member has never run in it.
bool HasMissedRestore(const health::Survey& survey, const std::vector<std::string>& urls,
                      ReadOwnTimeline read_own);

// What an unattended member does before it starts.
enum class Rejoin : uint8_t {
  kNotNeeded,
  kAlreadyAdded,  // an earlier start has added it, and it has no data yet
  kDataIsLost,    // the cluster knows it with another data directory, so it replaces itself
  kNotListed,     // it was removed, left out of a restore or never added, so it joins
};
// `identity`: of this machine's data; nullopt: it has none.
Rejoin DecideRejoin(const health::Survey& survey, const std::vector<std::string>& urls,
                    const std::optional<storage::DataDirIdentity>& identity,
                    bool has_missed_restore);

}  // namespace pintle::server::cli
