// HashVotes: the hashes that each member has reported, and whether this member's is the odd one.
//
// A majority of the voters decides, at one index and for one kind of hash: a member with another
// hash is odd. Without a majority no member is odd; if there can be none (all have reported), or
// has been none for long, that is a split.
//
// The two kinds are kept apart. A content hash arrives long after its entry, when the chain may
// have moved on by any number of checkpoints.
//
// A plain value, one thread at a time. Bound: the newest kMaxPerKind hashes of each member.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "server/replica/integrity/checkpoint.h"

namespace pintle::server::replica {

class HashVotes {
 public:
  static constexpr size_t kMaxPerKind = 64;
  // A difference that stays undecided for so many looks is a split.
  static constexpr int kMostLooks = 60;

  void Note(raft::MemberId member, const Checkpoint& checkpoint);
  // The member's store has been replaced.
  void Forget(raft::MemberId member);
  // The member's newest of one kind, oldest first.
  std::vector<Checkpoint> Newest(raft::MemberId member, Checkpoint::Kind kind, size_t max) const;

  struct Verdict {
    enum class Kind { kNothing, kOdd, kSplit };
    Kind kind = Kind::kNothing;
    Checkpoint own;
    // A content hash of `self` has been decided for the first time, whichever way.
    bool compared_content = false;
  };
  // The verdict on `self`; all but kOdd are reported once per index. `awaited`: the content checks
  // that a voter is still running. Looks at those do not count towards a split.
  Verdict Look(raft::MemberId self, const std::vector<raft::MemberId>& voters,
               const std::set<raft::Index>& awaited = {});

 private:
  enum class Outcome { kOpen, kConfirmed, kOdd, kSplit };
  struct Vote {
    uint64_t hash = 0;
    // For the member that looks.
    Outcome outcome = Outcome::kOpen;
    int looks = 0;  // at an undecided difference
  };
  using Votes = std::map<raft::Index, Vote>;

  Outcome Judge(const Checkpoint& own, int& looks, const std::vector<raft::MemberId>& voters,
                bool is_awaited) const;

  std::map<std::pair<raft::MemberId, Checkpoint::Kind>, Votes> noted_;
};

}  // namespace pintle::server::replica
