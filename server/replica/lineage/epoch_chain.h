// EpochChain: the identity of a history (docs/decisions/0027-epochs.md).
//
// Each leader begins an epoch with a random ID, and so does each recovery and restore. One process
// writes all entries of an epoch, so two copies agree through the shorter part of their last common
// epoch. Terms cannot show that, because a disk that was rolled back uses them again.
//
//   a:  1f ── 7c ───────── e2      They agree through the end of 7c in b, and fork there.
//   b:  1f ── 7c ── 90
//
// Part of the replicated state from feature level 6 on; schema: proto/pintle/state.proto. Plain
// values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

namespace pintlepb {
class EpochChain;
}

namespace pintle::server::replica {

inline constexpr std::string_view kEpochsMeta = "epochs";

// A state within an epoch: the last log entry, and the store's revision after it.
struct Position {
  uint64_t index = 0;
  int64_t revision = 1;

  bool IsWithin(const Position& end) const {
    return index <= end.index && revision <= end.revision;
  }
  friend bool operator==(const Position&, const Position&) = default;
};

struct Epoch {
  enum class Reason : uint8_t { kElection = 0, kRecovery = 1, kRestore = 2 };

  uint64_t id = 0;      // never 0; that of the timeline after a recovery or a restore
  uint64_t number = 1;  // its parent's, plus 1
  Reason reason = Reason::kElection;
  uint64_t term = 0;
  Position parent_end{};  // the state that it continues
  // After its first entry. A restore begins a new log, and a raised revision skips numbers.
  Position start{};
  absl::Time began = absl::UnixEpoch();  // by a clock that may be wrong

  friend bool operator==(const Epoch&, const Epoch&) = default;
};

struct EpochChain {
  static constexpr size_t kMaxEpochs = 128;

  // The newest, oldest first, with consecutive numbers. Empty: the copy is from before level 6.
  std::vector<Epoch> epochs{};
  Position end{};  // how far this copy has come in the last one

  bool empty() const { return epochs.empty(); }
  // Null: the chain does not reach that far, in either direction.
  const Epoch* Find(uint64_t number) const;
  // How far this copy has come in `epoch`, which is one of its own.
  Position EndOf(const Epoch& epoch) const;

  // Appends `epoch`, which continues `end`; sets its number and its `parent_end`.
  void Begin(Epoch epoch);
  // The same history, as it was at `position` of that epoch. Empty if the epoch is not here.
  EpochChain Until(uint64_t number, Position position) const;
  // The same history, as it was just after `revision` was written. The chain does not know that
  // entry, so `end.index` is a lower bound. Empty if the chain begins later.
  EpochChain UntilRevision(int64_t revision) const;

  friend bool operator==(const EpochChain&, const EpochChain&) = default;
};

// How copy `a` relates to copy `b`.
struct Relation {
  enum class Kind : uint8_t {
    kSame,
    kPrefix,     // `b` has all of `a`, and more
    kExtension,  // `a` has all of `b`, and more
    kFork,       // each has entries that the other lacks
    kUnknown,    // a chain is empty, or ends before the other's oldest epoch
  };

  Kind kind = Kind::kUnknown;
  // The last common epoch, and the last common state in it. The number is 0 if neither chain has
  // such an epoch any more, or if there never was one; no revision is then known to be shared.
  uint64_t common_epoch = 0;
  Position common{.index = 0, .revision = 0};

  // One log could hold both. That is never assumed of what is unknown.
  bool is_one_history() const { return kind != Kind::kFork && kind != Kind::kUnknown; }
  bool is_within() const { return kind == Kind::kSame || kind == Kind::kPrefix; }
};

Relation Compare(const EpochChain& a, const EpochChain& b);
// The same for a copy of which only its end is known, such as a file by its name.
Relation Compare(uint64_t number, uint64_t id, Position end, const EpochChain& b);

// The writes of `chain` after the common state of `relation`, without the revisions that were
// skipped. If there is no common epoch, all since the chain's oldest epoch began.
int64_t WritesAfter(const Relation& relation, const EpochChain& chain);

void ToProto(const EpochChain& chain, pintlepb::EpochChain& message);
// False: it breaks an invariant, or is too long.
bool FromProto(const pintlepb::EpochChain& message, EpochChain& chain);
std::string EncodeEpochChain(const EpochChain& chain);
bool DecodeEpochChain(std::string_view bytes, EpochChain& chain);

}  // namespace pintle::server::replica
