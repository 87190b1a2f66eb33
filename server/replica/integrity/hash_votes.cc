#include "server/replica/integrity/hash_votes.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace pintle::server::replica {

void HashVotes::Note(raft::MemberId member, const Checkpoint& checkpoint) {
  Votes& votes = noted_[{member, checkpoint.kind}];
  Vote& vote = votes[checkpoint.index];
  if (vote.hash != checkpoint.hash) vote = {.hash = checkpoint.hash};
  if (votes.size() > kMaxPerKind) votes.erase(votes.begin());
}

void HashVotes::Forget(raft::MemberId member) {
  std::erase_if(noted_, [member](const auto& each) { return each.first.first == member; });
}

std::vector<Checkpoint> HashVotes::Newest(raft::MemberId member, Checkpoint::Kind kind,
                                          size_t max) const {
  std::vector<Checkpoint> newest;
  const auto found = noted_.find({member, kind});
  if (found == noted_.end()) return newest;
  const Votes& votes = found->second;
  auto at = votes.begin();
  if (votes.size() > max) std::advance(at, votes.size() - max);
  for (; at != votes.end(); ++at) newest.push_back({kind, at->first, at->second.hash});
  return newest;
}

HashVotes::Verdict HashVotes::Look(raft::MemberId self, const std::vector<raft::MemberId>& voters,
                                   const std::set<raft::Index>& awaited) {
  Verdict verdict;
  for (const Checkpoint::Kind kind : {Checkpoint::Kind::kChain, Checkpoint::Kind::kContent}) {
    const bool is_content = kind == Checkpoint::Kind::kContent;
    Votes& votes = noted_[{self, kind}];
    // Newest first: a confirmed hash settles all older ones. Their differences may stem from a
    // member that has been repaired, or have been decided by one that has left.
    for (auto at = votes.rbegin(); at != votes.rend(); ++at) {
      auto& [index, vote] = *at;
      if (vote.outcome == Outcome::kConfirmed) break;
      const Checkpoint own{kind, index, vote.hash};
      const Outcome outcome = Judge(own, vote.looks, voters, is_content && awaited.contains(index));
      if (outcome == Outcome::kOpen) continue;
      const Outcome before = std::exchange(vote.outcome, outcome);
      if (is_content && before == Outcome::kOpen) verdict.compared_content = true;
      if (outcome == Outcome::kConfirmed) break;
      if (outcome != Outcome::kOdd && outcome == before) continue;
      verdict.kind = outcome == Outcome::kOdd ? Verdict::Kind::kOdd : Verdict::Kind::kSplit;
      verdict.own = own;
      return verdict;
    }
  }
  return verdict;
}

HashVotes::Outcome HashVotes::Judge(const Checkpoint& own, int& looks,
                                    const std::vector<raft::MemberId>& voters,
                                    bool is_awaited) const {
  if (own.hash == Checkpoint::kNoWitness) return Outcome::kOpen;
  std::map<uint64_t, size_t> counts;
  size_t reported = 0;
  for (const raft::MemberId voter : voters) {
    const auto votes = noted_.find({voter, own.kind});
    if (votes == noted_.end()) continue;
    const auto vote = votes->second.find(own.index);
    if (vote == votes->second.end()) continue;
    ++reported;
    if (vote->second.hash != Checkpoint::kNoWitness) ++counts[vote->second.hash];
  }
  for (const auto& [hash, count] : counts) {
    if (count > voters.size() / 2) return hash == own.hash ? Outcome::kConfirmed : Outcome::kOdd;
  }
  const bool differ = counts.size() > 1 || (counts.size() == 1 && !counts.contains(own.hash));
  if (!differ) return Outcome::kOpen;
  if (!is_awaited) looks = std::min(looks + 1, kMostLooks + 1);
  return reported < voters.size() && looks <= kMostLooks ? Outcome::kOpen : Outcome::kSplit;
}

}  // namespace pintle::server::replica
