// When a pod of the Helm chart may replace its data with a restored state
// (docs/decisions/0044-chart.md). Pure. The surveys are of the other pods.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/health/survey.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {

// A member that only waits for the others to be restored too does not count.
bool AnyMemberServes(const health::Survey& survey);
// A member starts with a request's ID in its settings only after the restore. So if one serves with
// it, the request has run, and a pod that has missed it must not restore again.
bool ServesAfterRestore(const health::Survey& survey, const std::string& restore_id);

// What a pod tells the others that it is about to restore. `state` names the content.
std::string RestoreProposal(const std::string& state, const std::string& restore_id,
                            bool accepts_loss);
// All other initial members, except those that have carried out this request already.
std::vector<InitialMember> MembersThatMustAgree(const Config& config, const health::Survey& survey);
// UNAVAILABLE: the member `name` has no proposal yet. ABORTED: it has another one.
absl::Status CheckProposalsAgree(const std::string& own, const std::string& name,
                                 const std::optional<std::string>& theirs);

}  // namespace pintle::server::cli
