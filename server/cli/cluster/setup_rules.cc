#include "server/cli/cluster/setup_rules.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "server/health/links.h"

namespace pintle::server::cli {
namespace {

// A new cluster gets its token a moment after its first start.
constexpr absl::Duration kTokenStoredWithin = absl::Seconds(10);

absl::Status GiveUp(const std::string& reasons, bool is_rejected) {
  return base::WithAdvice(
      absl::UnavailableError(is_rejected ? reasons : "gave up waiting: " + reasons),
      is_rejected
          ? "The token has expired, was revoked, or is another cluster's. Run `pintle token "
            "create` on a member for a new one."
          : "Check that port 2380 of those machines can be reached, and that Pintle or "
            "`pintle cluster` runs there. Then run this command again.");
}

// The second line is that of packages up to 1.3.0.
bool MayBePackaged(const std::string& line) {
  return line == "archive:" || line == "api-audit-log-maxbackup: 10";
}

}  // namespace

absl::StatusOr<std::optional<std::string>> SearchRounds::Conclude(
    const std::vector<MachineResponse>& responses, absl::Duration waited, bool is_past_deadline) {
  // They count by the addresses that they give themselves, since two hosts may be one machine.
  std::set<std::string> without_data;
  std::map<std::string, std::string> reasons;
  bool is_rejected = false;
  bool may_change = false;
  for (const auto& [host, status, waiting_at] : responses) {
    if (status.ok()) without_data.insert(waiting_at);
    reasons[host] = status.ok() ? "it has no cluster" : std::string(status.message());
    const bool rejects = absl::IsPermissionDenied(status);
    if (!rejects) may_be_starting_.insert(host);
    is_rejected |= rejects;
    may_change |= rejects && may_be_starting_.contains(host);
  }
  if (may_create_ && without_data.size() == responses.size()) return std::nullopt;
  const std::string text = absl::StrJoin(reasons, "; ", absl::PairFormatter(": "));
  if (is_past_deadline || (is_rejected && !may_change && waited > kTokenStoredWithin))
    return GiveUp(text, is_rejected);
  return text;
}

bool IsChanging(const absl::StatusOr<health::Survey>& survey,
                const std::vector<std::string>& own_urls) {
  if (!survey.ok() || !survey->HasQuorum()) return true;
  const health::MemberReport* own = survey->FindByUrls(own_urls);
  return std::ranges::any_of(survey->members, [&](const health::MemberReport& each) {
    if (&each == own) return !each.responds && health::ConnectedPeer(*survey, each) != nullptr;
    return !each.has_started() || each.member.promotes_itself;
  });
}

std::vector<Loss> LossesOfNewCluster(const FoundingMachine& machine) {
  if (machine.has_data) {
    return {{machine.data_dir + " holds a cluster's data, and the new one would not have it",
             absl::StrCat("Put your copy of that cluster's files into ", machine.settings_directory,
                          ", and start the member.")}};
  }
  if (!machine.has_keyring || machine.is_unfinished) return {};
  return {{"this machine has a cluster's keyring, but none of its data",
           "Run `pintle cluster join ADDRESS` with a running member's address or, "
           "if all are lost, `pintle snapshot restore`."}};
}

std::optional<std::string> FirstLostSetting(const std::vector<std::string>& lines,
                                            const std::string& offered) {
  const std::set<std::string> offered_lines = absl::StrSplit(offered, '\n');
  for (const std::string& line : lines) {
    const std::string text(absl::StripLeadingAsciiWhitespace(line));
    if (text.empty() || text[0] == '#' || MayBePackaged(line)) continue;
    const bool is_carried_over =
        line.starts_with("name:") || line.starts_with("data-dir:") || line.starts_with("wal-dir:");
    if (!is_carried_over && !offered_lines.contains(line)) return line;
  }
  return std::nullopt;
}

}  // namespace pintle::server::cli
