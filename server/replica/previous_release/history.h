// History: the committed index range of each term. It stands in for the epoch chain if one of two
// members has none: below feature level 6, and in data from before the rise.
//
// It holds only facts, and may have gaps. So two histories of a sound cluster never conflict,
// however old either is. A plain value; format: docs/formats/peers.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "raft/raw_node.h"
#include "raft/types.h"

namespace pintle::server::replica::previous_release {

struct History {
  static constexpr size_t kMaxTerms = 64;  // the newest are kept

  // Entries of each term that are known to be committed.
  std::map<raft::Term, raft::IndexRange> committed{};
  // A hash of each term's first request, committed or not. Request IDs are random, so it tells two
  // uses of one term apart.
  std::map<raft::Term, uint32_t> marks{};

  raft::EntryId last() const;
  // Zero while there is room for more terms.
  raft::Term ForgottenBefore() const {
    return committed.size() < kMaxTerms ? raft::Term{} : committed.begin()->first;
  }
  // No log can hold both this history and that entry.
  bool Excludes(raft::EntryId entry) const;
  bool ConflictsWith(const History& other) const;
  // Nothing shows that the two agree: the one that is ahead lacks the other's last term.
  bool IsUnrelatedTo(const History& other) const;

  void Add(raft::Term term, raft::IndexRange range);
  // Adds what the log shows. Reads only its newest terms.
  void Extend(const raft::RawNode& node);
  // At a start: forgets what the member has lost since this history was saved.
  void LimitTo(const raft::RawNode& node);
  // A snapshot leaves a gap, which could hide a conflict. False: the peer's history added nothing.
  bool FillGaps(const History& peer);
};

std::string EncodeHistory(const History& history);
bool DecodeHistory(std::string_view bytes, History& history);

}  // namespace pintle::server::replica::previous_release
