#include "server/archive/writer/segment_writer.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "server/archive/writer/slices.h"
#include "server/replica/cluster/cluster.h"

namespace pintle::server::archive {

bool SegmentWriter::CanContinue(const Capture& capture, int64_t archived) const {
  return archived > unreadable_after_ &&
         (archived >= capture.store.compacted || feed_.HeldAfter(archived));
}

std::optional<replica::HeldStore> SegmentWriter::StoreAfter(const Capture& capture,
                                                            int64_t archived) const {
  return archived < capture.store.compacted ? feed_.HeldAfter(archived) : capture.store;
}

// An earlier release may have stopped before it had archived its last writes. They belong to no
// epoch, but a file must end in one. So they all go into the segment that reaches the first epoch,
// from whichever stores have them. Returns the revision that `contents` then reaches.
absl::StatusOr<int64_t> SegmentWriter::ReadUntilFirstEpoch(const Capture& capture, int64_t archived,
                                                           Contents& contents) const {
  constexpr size_t kMaxSegmentsInOne = 8;
  const replica::Epoch* const first = capture.origin.epochs.Find(1);
  while (first != nullptr && archived < first->parent_end.revision) {
    std::optional<replica::HeldStore> store = StoreAfter(capture, archived);
    if (!store) return absl::OutOfRangeError("the writes before the first epoch are compacted");
    store->revision = std::min(store->revision, first->parent_end.revision);
    if (contents.entries.empty()) {
      PINTLE_ASSIGN_OR_RETURN(contents.previous_witness, ReadWitness(*store, archived));
    }
    PINTLE_ASSIGN_OR_RETURN(
        archived, AddRevisions(*store, archived, kMaxSegmentsInOne * segment_bytes_, contents));
    if (archived < store->revision)
      return absl::OutOfRangeError("the writes before the first epoch are too large for one file");
  }
  return archived;
}

// `contents` has the chain of the capture, and gets that of the segment.
absl::StatusOr<int64_t> SegmentWriter::Read(const replica::HeldStore& store, bool is_held,
                                            int64_t archived, Contents& contents) {
  replica::EpochChain& chain = contents.origin.epochs;
  if (is_held) {
    PINTLE_ASSIGN_OR_RETURN(replica::EpochChain held, replica::ReadEpochChain(*store.content));
    // The spool outlives a log that has lost its end, and may then have writes that were dropped.
    if (Compare(held, chain).kind == replica::Relation::Kind::kFork)
      return absl::FailedPreconditionError("the kept writes belong to another history");
    if (held.empty()) return absl::OutOfRangeError("the epochs of the backlog are forgotten");
    chain = std::move(held);
  }
  if (contents.entries.empty()) {
    PINTLE_ASSIGN_OR_RETURN(contents.previous_witness, ReadWitness(store, archived));
  }
  PINTLE_ASSIGN_OR_RETURN(const int64_t last,
                          AddRevisions(store, archived, segment_bytes_, contents));
  PINTLE_ASSIGN_OR_RETURN(contents.witness, ReadWitness(store, last));
  if (last == store.revision) {
    PINTLE_RETURN_IF_ERROR(AddAuth(*store.content, archived_auth_, contents));
  } else {
    chain = chain.UntilRevision(last);
    if (chain.empty()) return absl::OutOfRangeError("the epochs of the backlog are forgotten");
  }
  return last;
}

absl::StatusOr<std::optional<FileName>> SegmentWriter::WriteAfter(const std::string& series,
                                                                  uint32_t directory,
                                                                  const FileName& end,
                                                                  const Capture& capture,
                                                                  bool is_wanted) {
  if (end.last > capture.store.revision) return std::nullopt;
  Contents contents{.origin = capture.origin};
  const absl::StatusOr<int64_t> reached = ReadUntilFirstEpoch(capture, end.last, contents);
  // The first base must not wait for these writes, so any failure gives them up as a gap.
  if (!reached.ok()) unreadable_after_ = end.last;
  PINTLE_RETURN_IF_ERROR(reached.status());
  const bool is_held = *reached < capture.store.compacted;
  const std::optional<replica::HeldStore> store = StoreAfter(capture, *reached);
  if (!store && *reached > end.last) unreadable_after_ = end.last;
  if (!store) return std::nullopt;  // dropped a moment ago
  if (end.writer != 0) contents.previous_path = PathOf(series, end);
  // After any other file, it repeats what has changed since that revision was written.
  const bool follows_own = contents.previous_path == last_path_;
  if (!follows_own) archived_auth_.clear();
  const absl::StatusOr<int64_t> last = Read(*store, is_held, *reached, contents);
  if (!last.ok() && is_held) {
    const bool waits = kv::IsUnreadable(last.status()) &&
                       MayBeRepaired(*store, kv::FirstRecordKey(*reached + 1), capture.store);
    if (!waits) feed_.DropHeldThrough(store->revision);
  }
  if (absl::IsOutOfRange(last.status())) unreadable_after_ = end.last;
  PINTLE_RETURN_IF_ERROR(last.status());

  FileName name{.first = end.last + 1, .last = *last, .writer = capture.status.member_id};
  const bool is_current = capture.is_current && name.last == capture.store.revision;
  name.directory = directory;
  const auto now = is_current && !is_held ? capture.clock : std::nullopt;
  PINTLE_RETURN_IF_ERROR(
      AddJournal(*store, capture.time, now, follows_own ? end.index : 0, name, contents));
  // No journal has the changes between a file without an epoch and the first epoch.
  contents.has_all_changes &= end.has_epoch();
  const bool has_news =
      contents.has_users || !contents.changes.empty() || archived_level_ != contents.origin.level;
  // Without a quorum, as when the member stops, only a change can date a segment without records.
  const bool has_later_change =
      !contents.changes.empty() && contents.changes.back().index > end.index;
  if (!name.has_records() && !(capture.is_current ? is_wanted || has_news : has_later_change))
    return std::nullopt;
  PINTLE_CHECK(IsWithin(name, contents.origin.epochs), "a segment ends in its own chain");
  PINTLE_ASSIGN_OR_RETURN(name.bytes, files_.Write(PathOf(series, name), contents));
  last_path_ = PathOf(series, name);
  if (contents.has_users) archived_auth_ = contents.auth;
  archived_level_ = contents.origin.level;
  indexer_.Note(series, name, contents);
  return name;
}

}  // namespace pintle::server::archive
