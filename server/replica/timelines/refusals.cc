#include "server/replica/timelines/refusals.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/shell_word.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/replica/timelines/refounding.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::replica {

HelloRefused RefusalFor(ForkDecision decision, const TimelineStatus& own,
                        const TimelineStatus& other) {
  if (decision != ForkDecision::kUndecided) {
    return {.reason =
                decision == ForkDecision::kOtherYields ? Refusal::kMustYield : Refusal::kPeerYields,
            .timeline_status = std::make_shared<const pintlepb::TimelineStatus>(ToProto(own))};
  }
  const std::string both = absl::StrCat(own.member.name, " and ", other.member.name);
  if (IsRefounding(own, other))
    return {
        .text =
            both +
            " belong to clusters that were founded separately. Run `pintle member add` on each "
            "member of the one that you give up; it saves that member's writes as a backup first"};
  if (own.timeline.id == other.timeline.id) {
    if (ListsOtherDataDir(own, other))
      return {Refusal::kOtherDataDir, OtherDataDirText(raft::MemberId(other.member.id))};
    return {.text = both +
                    " have committed different writes. Start all members; if there is still no "
                    "quorum, stop one of the two and run `pintle member recover` on the other"};
  }
  return {
      .text = both +
              " are on different timelines, and it is not decided yet which of them keeps serving",
      .dials_back = own.is_complete && other.is_complete && DefersTo(own, other)};
}

std::optional<HelloRefused> RefusalWithoutTimeline(const TimelineStatus& other,
                                                   const std::string& own_name,
                                                   const Timeline& timeline,
                                                   const MemberList& list) {
  PINTLE_CHECK(other.timeline.id == 0, "the rules for forks decide about a peer with a timeline");
  const ClusterMember& peer = other.member;
  if (std::ranges::count(timeline.dropped, peer.id, &ClusterMember::id) > 0)
    return HelloRefused{.text = "a recovery has dropped " + peer.name};
  if (!other.timeline.is_pending()) return std::nullopt;
  const ClusterMember* known = list.Find(peer.id);
  const bool had_other_data = known != nullptr && known->data_dir != storage::DataDirId{} &&
                              known->data_dir != peer.data_dir;
  if (!had_other_data && !list.WasRemoved(peer.id)) return std::nullopt;
  return HelloRefused{.text = absl::StrCat(peer.name, " was restored from a backup, but ", own_name,
                                           " was not. Restore all members from the same file, or "
                                           "stop that member and run `pintle member replace ",
                                           base::ShellWord(peer.name), "` there")};
}

}  // namespace pintle::server::replica
