#include "server/replica/timelines/fork.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/replica/timelines/comparison.h"

namespace pintle::server::replica {
namespace {

constexpr char kRestoreInstead[] =
    "do the same, and then restore the cluster from that backup with `pintle snapshot restore`";

std::string SideText(const TimelineStatus& side) {
  return absl::StrCat(Describe(side.timeline), " of ", side.member.name);
}

bool NewClusterHasStopped(const TimelineStatus& stopped, const TimelineStatus& serving) {
  return WasFoundedWithout(stopped, serving) &&
         stopped.RoundAgainst(serving) == serving.RoundAgainst(stopped);
}

std::string RefoundingText(const TimelineStatus& stopped, const TimelineStatus& serving) {
  if (!NewClusterHasStopped(stopped, serving)) {
    return absl::StrFormat(
        "%1$s and %2$s belong to clusters that were founded separately, and `pintle member resume` "
        "has chosen that of %2$s. %1$s has stopped and keeps its data",
        stopped.member.name, serving.member.name);
  }
  return absl::StrFormat(
      "%1$s belongs to a cluster that was founded on empty data directories, but %2$s has older "
      "data. %1$s has stopped and keeps its data, at revision %3$d; %2$s keeps running, at "
      "revision %4$d",
      stopped.member.name, serving.member.name, stopped.revision, serving.revision);
}

std::string RefoundingAdvice(const TimelineStatus& stopped, const TimelineStatus& serving,
                             bool can_resume) {
  return absl::StrFormat(
      "If the previous disks of the stopped members exist, start them with those. Otherwise, to "
      "keep the data of %1$s, run `pintle member recover` on %1$s unless it has a quorum, and then "
      "`pintle member add` on each stopped member; it saves that member's writes as a backup "
      "first. To keep the data of %2$s instead, %3$s.",
      serving.member.name, stopped.member.name,
      can_resume ? absl::StrFormat("stop %1$s, run `pintle member resume` on each stopped member, "
                                   "and then `pintle member add` on %1$s",
                                   serving.member.name)
                 : kRestoreInstead);
}

}  // namespace

std::string Fork::Text() const {
  const TimelineStatus& stopped = this->stopped();
  const TimelineStatus& serving = this->serving();
  if (is_refounding()) return RefoundingText(stopped, serving);
  if (reuses_revisions()) {
    return absl::StrFormat(
        "two histories met at %s: %s and %s have committed different writes, as happens after a "
        "disk is rolled back. %s has stopped and keeps its data; %s keeps serving",
        UtcText(time), stopped.member.name, serving.member.name, stopped.member.name,
        serving.member.name);
  }
  if (is_apart()) {
    return absl::StrFormat(
        "two timelines met, and both keep serving as separate clusters: %s here, and %s at %s",
        SideText(own), SideText(other),
        other.member.peer_urls.empty() ? "an unknown address" : other.member.peer_urls.front());
  }
  return absl::StrFormat(
      "two timelines met at %s: %s has stopped, with %s that only it has; %s keeps serving, with "
      "%s that only it has",
      UtcText(time), SideText(stopped), WritesOnlyIn(stopped, serving).Text(), SideText(serving),
      WritesOnlyIn(serving, stopped).Text());
}

std::string Fork::Advice() const {
  if (is_refounding()) return RefoundingAdvice(stopped(), serving(), CanResume());
  if (reuses_revisions()) {
    return "Run `pintle member add` on each stopped member; it saves that member's writes as a "
           "backup first. To continue with those writes instead, then restore the cluster from "
           "that backup with `pintle snapshot restore`.";
  }
  if (is_apart()) {
    return "Their writes are never merged, so check which one each client uses. If one is a copy, "
           "stop it or block its access to the other's peer URLs; this warning ends a minute "
           "later. To return to one cluster, stop all members of the other, and run `pintle member "
           "add` on each; it saves that member's writes as a backup first.";
  }
  const Timeline& stopped = this->stopped().timeline;
  const Timeline& serving = this->serving().timeline;
  const bool newer_stopped = IsNewer(this->stopped(), this->serving());
  const bool is_restore = (newer_stopped ? stopped : serving).kind == Timeline::Kind::kRestored;
  const std::string undoes =
      absl::StrCat(", which undoes the ", is_restore ? "restore" : "recovery");
  return absl::StrFormat(
      "To keep timeline %x%s, run `pintle member add` on each stopped member; it saves that "
      "member's writes as a backup first. To continue with timeline %x instead%s, %s.",
      serving.id, newer_stopped ? undoes : "", stopped.id, newer_stopped ? "" : undoes,
      CanResume() ? "run `pintle member resume` on each stopped member; the other timeline then "
                    "stops, and its members rejoin with `pintle member add`"
                  : kRestoreInstead);
}

// A member that has joined the serving side has a new ID there, so it is known by its address.
bool Fork::CanResume() const {
  // Clients of the serving history would see its revisions again, with other writes.
  if (reuses_revisions() && !is_refounding()) return false;
  // An older side still lists the members that have left it, so its list says nothing about them.
  const bool lists_only_its_own = !reuses_revisions() && IsNewer(serving(), stopped());
  const auto is_left = [&](uint64_t id) {
    if (id == stopped().member.id) return true;
    const auto listed = std::ranges::find(stopped().listed, id, &TimelineStatus::Listed::id);
    const uint32_t address = listed == stopped().listed.end() ? 0 : listed->address;
    if (address != 0 && joined.contains(address)) return false;
    return !lists_only_its_own ||
           (std::ranges::count(serving().voters, id) == 0 &&
            (address == 0 ||
             std::ranges::count(serving().listed, address, &TimelineStatus::Listed::address) == 0));
  };
  const auto left = std::ranges::count_if(stopped().voters, is_left);
  return 2 * static_cast<size_t>(left) > stopped().voters.size();
}

void Fork::NoteRunning(const TimelineStatus& member) {
  if (!member.is_complete || member.timeline.id == stopped().timeline.id) return;
  for (const TimelineStatus::Listed& each : member.listed) {
    const bool is_new =
        !serving().listed.empty() && member.timeline.id == serving().timeline.id &&
        std::ranges::count(serving().listed, each.id, &TimelineStatus::Listed::id) == 0;
    if (is_new || each.id == member.member.id) joined.insert(each.address);
  }
}

Fork Resumed(Fork fork) {
  TimelineStatus& own = fork.own;
  own.round = std::max(own.RoundAgainst(fork.other), fork.other.RoundAgainst(own)) + 1;
  own.rival = fork.other.timeline.id;
  fork.outcome = Fork::Outcome::kResumed;
  return fork;
}

}  // namespace pintle::server::replica
