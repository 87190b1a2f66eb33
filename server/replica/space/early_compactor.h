// EarlyCompactor: compacts ahead of Kubernetes' interval when the quota comes near, oldest first
// (docs/decisions/0045-full-store.md). Where no API server compacts, it does nothing.
//
// It keeps the last kMinHistory, the operator's retention, and what a working archive still needs.
// Every member takes notes, and the leader compacts. Threads: Tick on the main loop; the rest on
// any.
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
  // As in LocalMember.
  void SetApiCompacts(bool compacts) {
    own_api_ = compacts ? OwnApi::kCompacts : OwnApi::kKeepsAll;
  }

 private:
  enum class OwnApi : uint8_t { kUnused, kCompacts, kKeepsAll };
  struct Note {
    absl::Time time;
    int64_t revision = 0;
  };

  void TakeNotes(absl::Time now, const kv::ReadView& view);
  bool KubernetesCompacts(absl::Time now, const kv::ReadView& view);
  // The highest revision that may be compacted.
  int64_t Limit(absl::Time now, int64_t newest) const;

  const Dependencies deps_;
  std::atomic<OwnApi> own_api_ = OwnApi::kUnused;
  std::deque<Note> notes_;  // one a second, back to the first that is older than kMinHistory

  std::optional<Note> claim_;  // when the last write of kCompactRevKey was first seen
  bool has_seen_claim_ = false;
  absl::Duration claim_interval_;

  uint64_t archive_progress_ = 0;
  absl::Time archive_progressed_ = absl::InfinitePast();

  absl::Time compacted_ = absl::InfinitePast();
  int64_t compacted_at_bytes_ = 0;
};

}  // namespace pintle::server::replica
