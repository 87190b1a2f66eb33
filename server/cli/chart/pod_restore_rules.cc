#include "server/cli/chart/pod_restore_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace pintle::server::cli {
namespace {

std::string RestoreIdOf(const health::MemberReport& report) {
  if (report.details() == nullptr) return "";
  const auto found = report.details()->settings.find("restore-id");
  return found == report.details()->settings.end() ? "" : found->second;
}

bool Serves(const health::MemberReport& each) { return each.responds && !each.awaits_restore(); }

}  // namespace

bool AnyMemberServes(const health::Survey& survey) {
  return std::ranges::any_of(survey.members, Serves);
}

bool ServesAfterRestore(const health::Survey& survey, const std::string& restore_id) {
  return std::ranges::any_of(survey.members, [&](const health::MemberReport& each) {
    return Serves(each) && RestoreIdOf(each) == restore_id;
  });
}

std::string RestoreProposal(const std::string& state, const std::string& restore_id,
                            bool accepts_loss) {
  return absl::StrCat(state, " ", restore_id, accepts_loss ? ", accepting a loss" : "");
}

std::vector<InitialMember> MembersThatMustAgree(const Config& config,
                                                const health::Survey& survey) {
  std::vector<InitialMember> members;
  for (const InitialMember& other : config.initial_cluster) {
    const health::MemberReport* report = survey.FindByUrls(other.peer_urls);
    const bool has_restored =
        report != nullptr && report->awaits_restore() && RestoreIdOf(*report) == config.restore_id;
    if (other.name != config.name && !has_restored) members.push_back(other);
  }
  return members;
}

absl::Status CheckProposalsAgree(const std::string& own, const std::string& name,
                                 const std::optional<std::string>& theirs) {
  if (!theirs) return absl::UnavailableError(absl::StrCat("waiting for ", name, " to agree"));
  if (*theirs == own) return absl::OkStatus();
  return absl::AbortedError(
      absl::StrCat(name, " would restore ", *theirs, ", but this member ", own));
}

}  // namespace pintle::server::cli
