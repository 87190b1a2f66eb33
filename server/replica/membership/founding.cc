#include "server/replica/membership/founding.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::replica {
namespace {

bool AwaitsFirstStart(const MemberList& list, uint64_t id) {
  const ClusterMember* member = list.Find(id);
  return member != nullptr && member->data_dir == storage::DataDirId{};
}

absl::Status CheckFounderIsExpected(const Founder& self, const std::string& peer,
                                    const JoinFacts& facts) {
  const bool is_own_cluster = facts.cluster_id == self.cluster_id;
  if (is_own_cluster && AwaitsFirstStart(facts.list, self.id)) return absl::OkStatus();
  const std::string text =
      is_own_cluster && facts.list.Find(self.id) != nullptr
          ? absl::StrFormat(
                "member %x has already been started, but its data directory is "
                "missing; %s still has the cluster's data",
                self.id, peer)
          : absl::StrFormat(
                "the data directory is empty, but %s has the data of cluster %x, which "
                "has no member %x",
                peer, facts.cluster_id, self.id);
  return base::WithAdvice(
      absl::FailedPreconditionError(text),
      "If this member's disk exists, mount it. Otherwise run `pintle member replace NAME` here, or "
      "`pintle member add` if the cluster no longer lists it. If the cluster has lost its quorum, "
      "first run `pintle member recover` on a member that has the data.");
}

// A member that has joined later may lack its cluster's token, so a shared ID overrules that.
bool IsOfEarlierToken(const Founder& self, const std::vector<FounderResponse>& others,
                      const MemberListResponse& response) {
  if (!response.facts || !IsNewToken(self.token, response.token)) return false;
  const auto is_listed = [&](uint64_t id) { return response.facts->list.Find(id) != nullptr; };
  return response.facts->cluster_id != self.cluster_id && !is_listed(self.id) &&
         std::ranges::none_of(others, is_listed, &FounderResponse::id);
}

// Then the members that may still start without data cannot form a quorum among themselves.
bool MajorityHasStarted(const MemberList& list, const std::vector<FounderResponse>& others) {
  const auto awaited = 1 + std::ranges::count_if(others, [&](const FounderResponse& other) {
                         return AwaitsFirstStart(list, other.id);
                       });
  return 2 * static_cast<size_t>(awaited) < others.size() + 1;
}

}  // namespace

absl::StatusOr<Founding> DecideFounding(const Founder& self,
                                        const std::vector<FounderResponse>& others) {
  bool has_started = false;
  size_t lists = 0;
  std::vector<std::string> undecided;
  for (const FounderResponse& other : others) {
    if (!other.body.ok()) {
      undecided.push_back(absl::StrCat(other.name, " does not respond (",
                                       std::string(other.body.status().message()), ")"));
    } else if (IsOfEarlierToken(self, others, *other.body)) {
      continue;  // it has no data of the cluster that is meant
    } else if (const std::optional<JoinFacts>& facts = other.body->facts) {
      PINTLE_RETURN_IF_ERROR(CheckFounderIsExpected(self, other.name, *facts));
      has_started = has_started || MajorityHasStarted(facts->list, others);
      ++lists;
      if (!self.restores) undecided.push_back(other.name + " has data, but too few others do");
    } else if (!other.body->has_no_data) {
      undecided.push_back(other.name + " may have data or an archive; see its log");
    }
  }
  // One list may be outdated. If this member has joined before, one of any majority has seen that.
  if (has_started && 2 * lists > others.size() + 1) return Founding::kLateFounder;
  if (has_started && undecided.empty())
    undecided.emplace_back("the cluster has started, but too few of its members have data");
  if (undecided.empty()) return Founding::kNewCluster;
  return absl::UnavailableError(absl::StrJoin(undecided, "; "));
}

}  // namespace pintle::server::replica
