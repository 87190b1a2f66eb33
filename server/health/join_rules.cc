#include "server/health/join_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/health/links.h"
#include "server/health/quorum_rules.h"

namespace pintle::server::health {
namespace {

// This machine's member has yielded, or has served apart from the surveyed cluster.
bool HasPartedFrom(const OwnData& data, const Survey& survey) {
  const std::vector<replica::TimelineStatus> timelines = survey.Timelines();
  return data.has_yielded() ||
         (data.fork && timelines.size() == 1 && data.fork->own.IsApartFrom(timelines.front()));
}

// Such a member may still be listed, but cannot return.
const MemberReport* PartedMember(const OwnData& data, const Survey& survey) {
  if (!data.identity || !HasPartedFrom(data, survey)) return nullptr;
  const MemberReport* listed = survey.FindByData(*data.identity);
  return listed != nullptr && listed->has_started() ? listed : nullptr;
}

// The member to remove; null: none.
absl::StatusOr<const MemberReport*> FindReplaced(const Survey& survey, const Joiner& self) {
  const MemberReport* own = survey.FindByUrls(self.urls);
  const MemberReport* old = self.replaced.empty() ? PartedMember(self.data, survey) : self.named;
  if (old == nullptr && self.replaced.empty()) return nullptr;
  if (old == nullptr) {
    // An earlier run or a recovery may have removed it. The cluster keeps only the IDs of removed
    // members, but a name is mistyped if there are none, or if a member is down that is not just
    // joining.
    const bool was_replaced =
        own != nullptr && !survey.list.removed.empty() &&
        std::ranges::all_of(survey.members, [own](const MemberReport& each) {
          return each.responds || (&each == own && (!own->has_started() || !own->votes()));
        });
    if (was_replaced || self.replaced_is_configured) return nullptr;
    return Obstacle(
        absl::StrCat("the cluster has no member named ", self.replaced),
        "`pintle status` lists the members. If it was removed already, use `pintle member add`.");
  }
  const bool holds_data = self.data.BelongsTo(survey, old);
  const bool works = old->responds && !old->is_repairing();
  if (old == own && (!old->has_started() || (holds_data && (works || old->member.promotes_itself))))
    return nullptr;  // the replacement itself
  if (old != own && self.data.BelongsTo(survey, own)) {
    return Obstacle(absl::StrCat("this machine is already the member ", own->label()),
                    absl::StrCat("Run this command on the machine that takes the place of ",
                                 old->label(), "."));
  }
  if (old != own && works) {
    return Obstacle(
        absl::StrCat(old->label(), " is still running"),
        "To retire a healthy member, use `pintle member add` and then `pintle member remove`.");
  }
  return old;
}

absl::Status CheckNoConflict(const Survey& survey, const Joiner& self, const MemberReport* old) {
  const MemberReport* own = survey.FindByUrls(self.urls);
  for (const MemberReport& report : survey.members) {
    if (&report == old) continue;
    const bool holds_data = self.data.BelongsTo(survey, &report);
    if (&report != own && holds_data) {
      return Obstacle(absl::StrCat("this machine holds the data of member ", report.label()),
                      "Run this command on the new member's machine.");
    }
    const bool same_name = report.member.name == self.name;
    if (&report == own ? report.has_started() && !(holds_data && same_name) : same_name) {
      return Obstacle(absl::StrCat("the cluster already has the member ", report.label(), " at ",
                                   absl::StrJoin(report.member.peer_urls, ",")),
                      absl::StrCat("Choose another name and address or, if that member is lost, "
                                   "use `pintle member replace ",
                                   base::ShellWord(report.label()), "`."));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckReleasesAllowJoin(const Survey& survey, const MemberReport* old) {
  for (const MemberReport& report : survey.members) {
    if (&report == old || !report.facts || !report.facts->is_too_old()) continue;
    return Obstacle(absl::StrCat(report.label(), " runs release ", report.facts->ReleaseText(),
                                 ", to which a member of this release cannot connect"),
                    "Upgrade the cluster to 1.3.0 or later first.");
  }
  // The new member would raise the level, and so end a rollback window or a hold. Level 0 is that
  // of a migration or a restore, which rises by itself.
  const uint32_t level = survey.list.feature_level;
  if (level == 0 || level >= replica::kLowestFeatureLevel) return absl::OkStatus();
  return Obstacle(absl::StrCat("the cluster is still at feature level ", level,
                               ", which a member of this release would raise at once"),
                  "Run `pintle upgrade finish` first, or add this member with release 1.3.0.");
}

// Members that will promote themselves count as voters already.
absl::Status CheckCanGrow(const Survey& survey, const MemberReport* old) {
  size_t voters = 0;
  size_t responding = 0;
  for (const MemberReport& report : survey.members) {
    if (&report == old || report.member.is_learner) continue;
    ++voters;
    // The leader counts those that it reaches. A full disk also makes a member report no leader.
    const bool is_cut_off = report.facts && !report.facts->has_leader && !report.facts->disk_full &&
                            report.details() != nullptr &&
                            report.details()->timeline_status.is_settled;
    responding += report.responds && !is_cut_off ? 1 : 0;
  }
  if (voters == 1 || 2 * responding > voters + 1) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("only ", responding, " of ", voters, " members respond, too few to add another"),
      "Start the others first and check the network, or drop lost ones with `pintle member "
      "remove`.");
}

// The new member gets its data from the leader.
absl::Status CheckReachesLeader(const Survey& survey, const JoinSteps& steps) {
  const auto leads = [](const MemberReport& each) { return each.facts && each.facts->is_leader; };
  if (std::ranges::any_of(survey.members, leads)) return absl::OkStatus();
  for (const MemberReport& report : survey.members) {
    if (report.responds || &report == steps.old || ConnectedPeer(survey, report) == nullptr)
      continue;
    return Obstacle(absl::StrCat(report.label(), " may be the leader, but does not respond (",
                                 report.error, ")"),
                    "Check the network from here, and its address.");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<JoinSteps> DecideJoin(const Survey& survey, const Joiner& self) {
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  JoinSteps steps{.own = survey.FindByUrls(self.urls)};
  PINTLE_ASSIGN_OR_RETURN(steps.old, FindReplaced(survey, self));
  PINTLE_RETURN_IF_ERROR(CheckReleasesAllowJoin(survey, steps.old));
  PINTLE_RETURN_IF_ERROR(CheckNoConflict(survey, self, steps.old));
  if (steps.adds()) {
    PINTLE_RETURN_IF_ERROR(CheckCanGrow(survey, steps.old));
    PINTLE_RETURN_IF_ERROR(CheckReachesLeader(survey, steps));
  }
  steps.keeps_data = steps.own != steps.old && self.data.BelongsTo(survey, steps.own) &&
                     !self.precedes_restore && !HasPartedFrom(self.data, survey);
  PINTLE_CHECK(!steps.keeps_data || !steps.adds(), "a member with a new ID starts without data");
  PINTLE_CHECK(!steps.keeps_data || !self.data.has_yielded(), "data that has yielded never joins");
  return steps;
}

absl::StatusOr<const MemberReport*> FindLostMember(const Survey& survey, const Joiner& self,
                                                   bool any) {
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  const auto is_down = [&](const MemberReport& each) {
    return !each.responds && ConnectedPeer(survey, each) == nullptr;
  };
  if (const MemberReport* own = survey.FindByUrls(self.urls)) {
    if (!own->has_started() || self.data.BelongsTo(survey, own)) return nullptr;
    if (is_down(*own)) return own;
    return Obstacle(absl::StrCat(own->label(), " is still running at ", self.urls.front()),
                    "If that is another machine, give this one an address of its own.");
  }
  std::vector<const MemberReport*> down;
  for (const MemberReport& report : survey.members) {
    if (!is_down(report)) continue;
    if (report.member.name == self.name) return &report;
    down.push_back(&report);
  }
  if (!any || self.replaced_is_configured) return nullptr;
  if (down.size() == 1) return down.front();
  if (down.empty()) return Obstacle("no member is down", "To add one, use `pintle member add`.");
  const auto label = [](std::string* out, const MemberReport* each) { *out += each->label(); };
  return Obstacle("several members are down: " + absl::StrJoin(down, ", ", label),
                  "Name the one that is lost: `pintle member replace NAME`.");
}

std::optional<std::string> JoinProgress(const Survey& survey,
                                        const std::vector<std::string>& urls) {
  const MemberReport* own = survey.FindByUrls(urls);
  if (own == nullptr) return "the member is not in the cluster's list";
  if (!own->responds) return "the member is starting, or receiving a snapshot";
  if (!own->has_started() || own->member.promotes_itself)
    return absl::StrCat("applied ", own->applied, " of ", survey.Newest()->applied, " log entries");
  return std::nullopt;
}

}  // namespace pintle::server::health
