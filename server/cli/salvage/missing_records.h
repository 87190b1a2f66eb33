// MissingRecords: the live records that a store cannot read, and what other sources have of them.
//
// If the store knows a record's key, any source of the same history can supply it. In a span of
// unknown keys, a source may also have records that the store has compacted since, together with
// their keys' tombstones. So its records are taken only if it reaches the store's compaction, or if
// they are exactly as many as the manifest counts as live.
//
// One thread. Memory: 24 bytes for each readable record, and the copies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/record/gap.h"
#include "server/cli/salvage/damaged_member.h"
#include "server/cli/salvage/losses.h"

namespace pintle::server::cli {

class MissingRecords {
 public:
  struct Record {
    kv::RecordOutline outline;
    std::string encoded{};  // empty: there is no copy

    bool is_lost() const { return encoded.empty() && !outline.tombstone; }
  };
  using Records = std::map<kv::Revision, Record>;

  // What one source has. Nothing of it counts before all of it has been compared.
  struct Offer {
    Records records;
    Records outdated;                            // which only an unfinished compaction removes
    std::map<std::string, kv::Revision> newest;  // of `records` in unknown spans, by key
    size_t agreeing = 0;                         // records that equal the store's
    std::optional<int64_t> conflict;             // a revision that differs
    std::map<uint64_t, uint64_t> bytes;          // of all its records, by the store's segment
  };

  // Reads the whole store. `member` outlives the result.
  static absl::StatusOr<MissingRecords> Find(DamagedMember& member);

  // For each record of a source, with each key's versions in order. `encoded` is empty if the
  // source has no values.
  void Compare(const kv::RecordOutline& outline, std::string_view encoded, Offer& offer) const;
  // After Compare: the manifest knows the size even of a lost segment. Arguments as for Accept.
  void CompareSizes(int64_t first, int64_t last, Offer& offer) const;
  // The source is compacted to `first`, and has the store's history through `last`. Returns
  // the number of new copies.
  size_t Accept(Offer offer, int64_t first, int64_t last);

  bool any_lost() const;
  const std::vector<kv::RevisionSpan>& unknown_spans() const { return spans_; }
  // The keys in those spans that a source has, but that may have been compacted.
  Losses::Revisions UnconfirmedKeys() const;

  // Copies the store and the missing records into the empty `target`. A lost record gets
  // `placeholder` as its value.
  absl::Status Fill(kv::Backend& target, std::string_view placeholder) const;

 private:
  using Hashed = std::pair<kv::Revision, uint64_t>;

  explicit MissingRecords(const DamagedMember& member) : member_(&member) {}
  bool IsUnknown(kv::Revision revision) const;
  void AcceptIfCountMatches(const storage::Segment& segment, Records& offered);
  size_t CountCopies() const;

  const DamagedMember* member_;
  std::vector<Hashed> readable_;  // ascending
  Records records_;
  std::vector<kv::RevisionSpan> spans_;  // ascending
  std::map<kv::Revision, std::string> unconfirmed_;
};

}  // namespace pintle::server::cli
