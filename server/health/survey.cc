#include "server/health/survey.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace pintle::server::health {

std::string MemberReport::label() const {
  return member.name.empty() ? absl::StrCat(absl::Hex(member.id)) : member.name;
}

const replica::WriteProgress* MemberReport::progress() const {
  const Details* own = details();
  return own != nullptr && own->progress ? &*own->progress : nullptr;
}

bool MemberReport::has_moved() const {
  return !url.empty() && std::ranges::count(member.peer_urls, url) == 0;
}

bool Survey::HasQuorum() const {
  VoterCount voters = CountVoters();
  for (const MemberReport& report : members) {
    if (!report.facts) continue;
    // A leader steps down without a quorum, even if this machine cannot reach the others.
    if (report.facts->has_leader) return true;
    if (!report.votes() || !report.responds) continue;
    PINTLE_CHECK(voters.responding > 0, "CountVoters has counted this member");
    --voters.responding;
  }
  return voters.majority_responds();
}

bool Survey::Commits() const {
  if (!HasQuorum() || (write && write->failed())) return false;
  return std::ranges::none_of(members, [](const MemberReport& each) {
    return each.facts && each.facts->is_leader && each.progress() != nullptr &&
           each.progress()->commit_stalls();
  });
}

VoterCount Survey::CountVoters(const MemberReport* except) const {
  VoterCount voters;
  for (const MemberReport& report : members) {
    if (&report == except || !report.votes()) continue;
    ++voters.total;
    if (report.responds) ++voters.responding;
  }
  return voters;
}

const MemberReport* Survey::Newest() const {
  const MemberReport* newest = nullptr;
  for (const MemberReport& report : members) {
    if (report.responds && (newest == nullptr || report.applied > newest->applied))
      newest = &report;
  }
  return newest;
}

// A recovery keeps the whole log. After a restart, a member may not know that the end of its log
// was committed, so what it has applied counts only if some member's facts are missing.
const MemberReport* Survey::BestSurvivor(const MemberReport* preferred) const {
  bool logs_are_known = true;
  uint64_t committed = 0;
  for (const MemberReport& report : members) {
    if (!report.responds) continue;
    const replica::WriteProgress* log = report.progress();
    logs_are_known = logs_are_known && log != nullptr;
    committed = std::max(committed, log == nullptr ? report.applied : log->committed.index);
  }
  const auto rank = [&](const MemberReport& report) {
    const replica::WriteProgress* log = report.progress();
    const uint64_t index = log == nullptr ? report.applied : log->last.index;
    const uint64_t term = log != nullptr && logs_are_known ? log->last.term : 0;
    const bool is_sound = (log == nullptr || !log->sync_stalls()) &&
                          (report.details() == nullptr || !report.details()->damage.stops_member());
    return std::tuple(!report.is_repairing() && !report.awaits_restore(), index >= committed, term,
                      logs_are_known ? index : report.applied, is_sound, &report == preferred);
  };
  const MemberReport* best = nullptr;
  for (const MemberReport& report : members) {
    if (report.responds && (best == nullptr || rank(report) > rank(*best))) best = &report;
  }
  return best;
}

uint64_t Survey::LagOf(const MemberReport& report) const {
  if (!report.responds) return 0;
  const MemberReport* newest = Newest();
  PINTLE_CHECK(newest != nullptr && newest->applied >= report.applied, "it is of this survey");
  return newest->applied - report.applied;
}

const Details* Survey::BestArchive() const {
  const auto rank = [](const Details& details) {
    return std::pair(-details.archive_age.value_or(absl::InfiniteDuration()),
                     details.archive->is_writing_base);
  };
  const Details* best = nullptr;
  for (const MemberReport& report : members) {
    const Details* details = report.details();
    if (details != nullptr && details->archive && (best == nullptr || rank(*details) > rank(*best)))
      best = details;
  }
  return best;
}

const MemberReport* Survey::Find(uint64_t id) const {
  const auto found =
      std::ranges::find(members, id, [](const MemberReport& each) { return each.member.id; });
  return found == members.end() ? nullptr : &*found;
}

const MemberReport* Survey::FindByUrls(const std::vector<std::string>& peer_urls) const {
  const replica::ClusterMember* found = replica::FindByPeerUrls(list, peer_urls);
  return found == nullptr ? nullptr : Find(found->id);
}

const MemberReport* Survey::FindByData(const storage::DataDirIdentity& identity) const {
  const MemberReport* found =
      identity.cluster_id == cluster_id ? Find(identity.member_id) : nullptr;
  if (found == nullptr || !found->has_started()) return found;
  return found->member.data_dir == identity.id ? found : nullptr;
}

std::vector<replica::TimelineStatus> Survey::Timelines() const {
  std::vector<replica::TimelineStatus> timelines;
  const auto add = [&timelines](const replica::TimelineStatus& timeline_status) {
    if (!timeline_status.is_complete) return;
    const auto known = std::ranges::find_if(timelines, [&](const auto& each) {
      return each.timeline.id == timeline_status.timeline.id;
    });
    if (known == timelines.end()) return timelines.push_back(timeline_status);
    if (std::tie(timeline_status.revision, timeline_status.epochs.chain.end.index) >
        std::tie(known->revision, known->epochs.chain.end.index))
      *known = timeline_status;
  };
  for (const MemberReport& report : members) {
    if (const Details* details = report.details()) add(details->timeline_status);
  }
  std::ranges::for_each(unlisted, add);
  return timelines;
}

std::optional<absl::Duration> Survey::LastBackupAge() const {
  std::optional<absl::Duration> age;
  for (const MemberReport& report : members) {
    const Details* details = report.details();
    if (details != nullptr && details->backup_age)
      age = std::min(age.value_or(absl::InfiniteDuration()), *details->backup_age);
  }
  return age;
}

}  // namespace pintle::server::health
