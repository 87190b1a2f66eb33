// The vote floor: how a member votes that may have forgotten what it has acknowledged.
//
// HardState::vote_floor names the last entry that a damaged or torn WAL may have held. While the
// log ends before it the member is doubtful:
//   - it grants votes and pre-votes only to candidates whose last entry reaches the floor;
//   - it may campaign with what it really holds, but does not count its own vote;
//   - as a follower it is like any other.
// The floor goes when the durable log reaches it, or holds an entry of a later term (leader
// completeness: then the leader of that term has decided about it). When all other voters have
// said in one round of pre-votes what they really hold, the floor sinks to the largest of that:
// nobody holds more, so it was never committed, or all its copies are gone and nobody can be asked.
// The lost entries may have changed the configuration. So the voters that count are those named by
// the member with the newest log, and a learner asks too, because it may have been promoted.
// A member that is the only voter has nobody to ask and ignores its floor; its owner has told the
// operator what was dropped.
//
// FloorSurvey collects those answers. Pure; lives as long as one round.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "raft/types.h"

namespace pintle::raft {

class FloorSurvey {
 public:
  // `last` and `voters` are those of the member that asks.
  FloorSurvey(MemberId self, EntryId last, std::vector<MemberId> voters)
      : answered_{self}, voters_(std::move(voters)), voters_as_of_(last) {}

  void Answered(MemberId member, EntryId intact_last, const std::vector<MemberId>& voters) {
    answered_.insert(member);
    highest_ = std::max(highest_, intact_last);
    if (voters.empty() || intact_last <= voters_as_of_) return;
    voters_ = voters;
    voters_as_of_ = intact_last;
  }

  // Those of the newest log so far.
  const std::vector<MemberId>& voters() const { return voters_; }

  // The largest entry that any other member holds, once all of voters() have answered.
  std::optional<EntryId> Highest() const {
    const bool complete =
        std::ranges::all_of(voters_, [this](MemberId voter) { return answered_.contains(voter); });
    return complete ? std::optional(highest_) : std::nullopt;
  }

 private:
  std::set<MemberId> answered_;
  std::vector<MemberId> voters_;
  EntryId voters_as_of_;
  EntryId highest_;
};

}  // namespace pintle::raft
