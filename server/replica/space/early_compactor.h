// EarlyCompactor: compacts ahead of Kubernetes' interval when the quota comes near, oldest first
// (docs/decisions/0045-full-store.md). Where no API server compacts, it does nothing.
//
// It keeps the last kMinHistory, the operator's retention, and what a working archive still needs.
// It compacts only if that frees enough, and only after idle watches have had time for a bookmark.
// Every member takes notes, and the leader compacts.
//
// Threads: Tick on the main loop; Loaded and Resized on the apply thread; the rest on any.
#pragma once

#include <deque>

#include "server/replica/space/auto_compactor.h"
#include "server/replica/space/space_record.h"

namespace pintle::server::replica {

class EarlyCompactor {
 public:
  static constexpr absl::Duration kMinHistory = absl::Seconds(30);

  struct Dependencies {
    const MemberOptions& options;
    const kv::Store& store;
    const Lifecycle& lifecycle;
    const AutoCompactor& auto_compactor;
    SpaceRecord& record;
    Proposer& proposer;
  };
  explicit EarlyCompactor(const Dependencies& dependencies) : deps_(dependencies) {}

  void Tick(absl::Time now, bool is_leader);
  // As in kv::SizeObserver. `history_bytes`: those of all versions that are not live.
  void Loaded(int64_t history_bytes);
  void Resized(int64_t added_bytes, int64_t outdated_bytes) {
    Raise(outdated_bytes_, outdated_bytes);
    if (added_bytes < 0) Raise(freed_bytes_, -added_bytes);
  }
  // As in LocalMember.
  bool compacts_early() const { return is_announced_.load(std::memory_order_relaxed); }
  void SetApiCompacts(bool compacts) {
    own_api_ = compacts ? OwnApi::kCompacts : OwnApi::kKeepsAll;
  }

 private:
  enum class OwnApi : uint8_t { kUnused, kCompacts, kKeepsAll };
  struct Note {
    absl::Time time;
    int64_t revision = 0;
    int64_t outdated_bytes = 0;
  };

  // Each counter has one writer, so a put pays for no locked instruction.
  static void Raise(std::atomic<int64_t>& counter, int64_t bytes) {
    counter.store(counter.load(std::memory_order_relaxed) + bytes, std::memory_order_relaxed);
  }
  void TakeNotes(absl::Time now, const kv::ReadView& view, int64_t outdated_bytes);
  // What a compaction frees that removes everything up to that value of outdated_bytes_.
  int64_t GainOf(int64_t outdated_bytes) const;
  // Updates compacts_early(). True: it has been set for long enough.
  bool Announce(absl::Time now, bool is_near);
  void Compact(const Note& target, int64_t used);
  bool KubernetesCompacts(absl::Time now, const kv::ReadView& view);
  // The highest revision that the retention and the archive allow.
  int64_t Limit(absl::Time now, int64_t newest) const;

  const Dependencies deps_;
  std::atomic<OwnApi> own_api_ = OwnApi::kUnused;
  // Running totals: the bytes that have become history, and those of them that are gone.
  std::atomic<int64_t> outdated_bytes_ = 0, freed_bytes_ = 0;
  absl::Time next_tick_ = absl::InfinitePast();
  int64_t ticked_outdated_bytes_ = 0;
  std::deque<Note> notes_;  // of the uncompacted history, at most one per thousandth of the quota
  int64_t compacted_bytes_ = 0;  // outdated_bytes of the newest note that a compaction has passed

  std::optional<Note> claim_;  // when the last write of the claim key was first seen
  bool has_seen_claim_ = false;
  absl::Duration claim_interval_;

  uint64_t archive_progress_ = 0;
  absl::Time archive_progressed_ = absl::InfinitePast();

  std::atomic<bool> is_announced_ = false, is_proposing_ = false;
  absl::Time announced_since_, last_near_ = absl::InfinitePast();
};

}  // namespace pintle::server::replica
