#include "server/archive/writer/segment_writer.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {

bool SegmentWriter::CanContinue(const Capture& capture, int64_t archived) const {
  return archived > unreadable_after_ &&
         (archived >= capture.store.compacted || feed_.HeldAfter(archived));
}

absl::StatusOr<int64_t> SegmentWriter::Read(const replica::HeldStore& store, int64_t archived,
                                            Contents& contents) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t last,
                          AddRevisions(store, archived, segment_bytes_, contents));
  PINTLE_ASSIGN_OR_RETURN(contents.previous_witness, ReadWitness(store, archived));
  PINTLE_ASSIGN_OR_RETURN(contents.witness, ReadWitness(store, last));
  if (last == store.revision)
    PINTLE_RETURN_IF_ERROR(AddAuth(*store.content, archived_auth_, contents));
  return last;
}

absl::StatusOr<std::optional<FileName>> SegmentWriter::WriteAfter(const std::string& series,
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
  if (contents.previous_path != last_path_) archived_auth_.clear();
  const absl::StatusOr<int64_t> last = Read(*store, end.last, contents);
  if (!last.ok() && is_held) {
    const bool waits = kv::IsUnreadable(last.status()) &&
                       MayBeRepaired(*store, kv::FirstRecordKey(end.last + 1), capture.store);
    if (!waits) feed_.DropHeldThrough(store->revision);
  }
  if (absl::IsOutOfRange(last.status())) unreadable_after_ = end.last;
  PINTLE_RETURN_IF_ERROR(last.status());

  const bool has_news = contents.has_users || archived_level_ != contents.origin.level;
  FileName name{.first = end.last + 1, .last = *last, .writer = capture.status.member_id};
  if (name.has_records()) {
    contents.marks = feed_.Marks(name.first, name.last, capture.time);
    contents.authors = feed_.Authors(name.first, name.last);
    name.time = std::ranges::max(contents.marks, {}, &replica::TimeMark::time).time;
  } else if (!capture.is_current || !(is_wanted || has_news)) {
    return std::nullopt;
  }
  if (capture.is_current && name.last == capture.store.revision)
    name.time = std::max(name.time, capture.time);
  PINTLE_ASSIGN_OR_RETURN(name.bytes, files_.Write(PathOf(series, name), contents));
  last_path_ = PathOf(series, name);
  if (contents.has_users) archived_auth_ = contents.auth;
  archived_level_ = contents.origin.level;
  indexer_.Note(series, name, contents);
  return name;
}

}  // namespace pintle::server::archive
