#include "server/archive/writer/segment_writer.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "server/archive/writer/previous_release/format1.h"
#include "server/archive/writer/slices.h"
#include "server/replica/cluster/cluster.h"

namespace pintle::server::archive {

bool SegmentWriter::CanContinue(const Capture& capture, int64_t archived) const {
  return archived > unreadable_after_ &&
         (archived >= capture.store.compacted || feed_.HeldAfter(archived));
}

// `contents` has the chain of the capture, and gets that of the segment.
absl::StatusOr<int64_t> SegmentWriter::Read(replica::HeldStore store, bool is_held,
                                            const FileName& end, Contents& contents) {
  replica::EpochChain& chain = contents.origin.epochs;
  const int64_t whole = store.revision;
  // The revisions from before the rise of the feature level come first, in files of their own.
  const int64_t last_in_format1 = writer::previous_release::LastRevision(chain);
  const bool precedes_epochs = !chain.empty() && end.last < last_in_format1;
  if (precedes_epochs) store.revision = std::min(store.revision, last_in_format1);
  if (is_held) {
    PINTLE_ASSIGN_OR_RETURN(replica::EpochChain held, replica::ReadEpochChain(*store.content));
    // The spool outlives a log that has lost its end, and may then have writes that were dropped.
    if (Compare(held, chain).kind == replica::Relation::Kind::kFork)
      return absl::FailedPreconditionError("the kept writes belong to another history");
    chain = std::move(held);
  }
  PINTLE_ASSIGN_OR_RETURN(const int64_t last,
                          AddRevisions(store, end.last, segment_bytes_, contents));
  PINTLE_ASSIGN_OR_RETURN(contents.previous_witness, ReadWitness(store, end.last));
  PINTLE_ASSIGN_OR_RETURN(contents.witness, ReadWitness(store, last));
  if (precedes_epochs && !chain.empty()) {
    chain = {};
  } else if (last == whole) {
    PINTLE_RETURN_IF_ERROR(AddAuth(*store.content, archived_auth_, contents));
  } else if (!chain.empty()) {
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
  const bool is_held = end.last < capture.store.compacted;
  const std::optional<replica::HeldStore> store =
      is_held ? feed_.HeldAfter(end.last) : capture.store;
  if (!store) return std::nullopt;  // dropped a moment ago
  Contents contents{.origin = capture.origin};
  if (end.writer != 0) contents.previous_path = PathOf(series, end);
  // After any other file, it repeats what has changed since that revision was written.
  const bool follows_own = contents.previous_path == last_path_;
  if (!follows_own) archived_auth_.clear();
  const absl::StatusOr<int64_t> last = Read(*store, is_held, end, contents);
  if (!last.ok() && is_held) {
    const bool waits = kv::IsUnreadable(last.status()) &&
                       MayBeRepaired(*store, kv::FirstRecordKey(end.last + 1), capture.store);
    if (!waits) feed_.DropHeldThrough(store->revision);
  }
  if (absl::IsOutOfRange(last.status())) unreadable_after_ = end.last;
  PINTLE_RETURN_IF_ERROR(last.status());

  FileName name{.first = end.last + 1, .last = *last, .writer = capture.status.member_id};
  const bool is_current = capture.is_current && name.last == capture.store.revision;
  if (contents.origin.epochs.empty()) {
    writer::previous_release::Date(feed_.local_marks(), capture.origin.epochs, capture.time,
                                   is_current, name, contents);
  } else {
    name.directory = directory;
    const auto now = is_current && !is_held ? capture.clock : std::nullopt;
    PINTLE_RETURN_IF_ERROR(
        AddJournal(*store, capture.time, now, follows_own ? end.index : 0, name, contents));
    contents.has_all_changes &= !end.is_format1();
  }
  const bool has_news =
      contents.has_users || !contents.changes.empty() || archived_level_ != contents.origin.level;
  // Without a quorum, as when the member stops, only a change can date a segment without records.
  const bool has_later_change =
      !contents.changes.empty() && contents.changes.back().index > end.index;
  if (!name.has_records() && !(capture.is_current ? is_wanted || has_news : has_later_change))
    return std::nullopt;
  PINTLE_ASSIGN_OR_RETURN(name.bytes, files_.Write(PathOf(series, name), contents));
  last_path_ = PathOf(series, name);
  if (contents.has_users) archived_auth_ = contents.auth;
  archived_level_ = contents.origin.level;
  indexer_.Note(series, name, contents);
  return name;
}

}  // namespace pintle::server::archive
