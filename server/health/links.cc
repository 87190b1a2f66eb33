#include "server/health/links.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/health/restores.h"

namespace pintle::server::health {
namespace {

using Reports = std::vector<const MemberReport*>;

// Null: `from` does not say, or another finding explains it.
const std::string* LinkError(const MemberReport& from, const MemberReport& to) {
  const Details* details = from.details();
  if (details == nullptr || RestoresDiffer(from, to)) return nullptr;
  const auto link = details->links.find(to.member.id);
  return link == details->links.end() ? nullptr : &link->second;
}

bool IsLinkBroken(const MemberReport& from, const MemberReport& to) {
  const std::string* error = LinkError(from, to);
  return error != nullptr && !error->empty();
}

std::string LinkAdvice(const MemberReport& from, const MemberReport& to) {
  if (to.facts && to.facts->is_too_old()) return absl::StrCat("Upgrade ", to.label(), ".");
  if (to.details() != nullptr && from.details()->supported_level < to.details()->feature_level)
    return absl::StrCat("Upgrade ", from.label(), " to the release of the other members.");
  return "Check the network between them, their certificates and clocks.";
}

// A leader needs both directions to a majority, because no member relays for another.
bool HasPossibleLeader(const Reports& voters, size_t majority) {
  return std::ranges::any_of(voters, [&](const MemberReport* leader) {
    const auto reached = std::ranges::count_if(voters, [leader](const MemberReport* each) {
      return !IsLinkBroken(*leader, *each) && !IsLinkBroken(*each, *leader);
    });
    return static_cast<size_t>(reached) >= majority;
  });
}

// The members that the cluster could lose if all links worked, but cannot now.
std::vector<std::string> IndispensableMembers(const Survey& survey, Reports running) {
  std::erase_if(running, [](const MemberReport* each) { return !each->votes(); });
  const size_t majority = survey.CountVoters().total / 2 + 1;
  std::vector<std::string> names;
  if (running.size() <= majority || !HasPossibleLeader(running, majority)) return names;
  for (const MemberReport* lost : running) {
    Reports others = running;
    std::erase(others, lost);
    if (!HasPossibleLeader(others, majority)) names.push_back(lost->label());
  }
  return names;
}

void DiagnoseClones(const Survey& survey, const MemberReport& cloned, std::vector<Finding>& found) {
  std::set<std::string> sources;
  for (const MemberReport& peer : survey.members) {
    const Details* details = peer.details();
    if (details == nullptr || !details->clones.contains(cloned.member.id)) continue;
    const std::vector<std::string>& seen = details->clones.at(cloned.member.id);
    sources.insert(seen.begin(), seen.end());
  }
  if (sources.empty()) return;
  found.push_back(Warning(
      kinds::kMemberCloned,
      absl::StrCat("more than one process has just connected as ", cloned.label(), " (from ",
                   absl::StrJoin(sources, " and "), ")"),
      absl::StrCat(
          "Its machine or data directory was cloned. Stop and disable every copy but the one at ",
          absl::StrJoin(cloned.member.peer_urls, ","), "."),
      cloned.subject()));
}

}  // namespace

const MemberReport* ConnectedPeer(const Survey& survey, const MemberReport& report) {
  for (const MemberReport& peer : survey.members) {
    const std::string* error = LinkError(peer, report);
    if (error != nullptr && error->empty()) return &peer;
  }
  return nullptr;
}

void DiagnoseLinks(const Survey& survey, std::vector<Finding>& found) {
  for (const MemberReport& report : survey.members) DiagnoseClones(survey, report, found);
  Reports running;  // a member that is down has a finding of its own
  for (const MemberReport& report : survey.members) {
    if ((report.responds && !report.is_awaited) || ConnectedPeer(survey, report) != nullptr)
      running.push_back(&report);
  }
  for (const MemberReport* from : running) {
    for (const MemberReport* to : running) {
      if (!IsLinkBroken(*from, *to)) continue;
      found.push_back(Warning(kinds::kLinkBroken,
                              absl::StrCat(from->label(), " cannot connect to ", to->label(), " (",
                                           *LinkError(*from, *to), ")"),
                              LinkAdvice(*from, *to), from->subject()));
    }
  }
  const std::vector<std::string> names = IndispensableMembers(survey, running);
  if (names.empty()) return;
  found.push_back(Problem(kinds::kLinksFragile,
                          absl::StrCat("losing ", absl::StrJoin(names, " or "),
                                       " would stop the cluster, because of broken links"),
                          "Repair the links before you stop or restart a member."));
}

}  // namespace pintle::server::health
