#include "server/archive/reader/series_walk.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/read_ahead.h"

namespace pintle::server::archive {

absl::StatusOr<Revisions> SeriesWalk::ReadLog(Revisions range) {
  damage_ = unusable_ = absl::OkStatus();
  if (range.empty()) return range;
  rest_ = range;
  last_ = range.last;
  segments_ = deps_.series.SegmentsOf(range.after, range.last);
  ChooseSegments();
  PINTLE_RETURN_IF_ERROR(ReadIndexed(IndexKind::kGroup, range));
  return hole_;
}

// Everything up to the far end of `range` is done.
void SeriesWalk::Pass(Revisions range) {
  rest_ = rest_.Within(is_forward() ? Revisions{range.last, INT64_MAX} : Revisions{0, range.after});
}

// The fewest that cover the rest.
void SeriesWalk::ChooseSegments() {
  slices_.clear();
  auto next = segments_.begin();
  for (int64_t reached = rest_.after; reached < rest_.last; reached = slices_.back().range.last) {
    Slice slice{{reached, reached}};
    for (; next != segments_.end() && next->first <= reached + 1; ++next) {
      if (next->last > slice.range.last) slice = {{reached, next->last}, &*next};
    }
    if (slice.segment == nullptr)
      slice.range.last = next == segments_.end() ? rest_.last : next->first - 1;
    PINTLE_CHECK(slice.range.last > reached, "each slice gets further");
    slices_.push_back(slice);
  }
}

absl::Status SeriesWalk::ReadIndexed(IndexKind kind, Revisions range) {
  for (range = range.Within(rest_); !range.empty() && GoesOn(); range = range.Within(rest_)) {
    const int64_t next = is_forward() ? range.after + 1 : range.last;
    PINTLE_ASSIGN_OR_RETURN(const auto index, deps_.indexes.Find(kind, next, wants_));
    const Revisions step = range.Within(index ? index->range : deps_.indexes.Unindexed(kind, next));
    std::vector<Revisions> parts = index ? index->matching : std::vector{step};
    for (Revisions& part : parts) part = part.Within(step);
    std::erase_if(parts, [](Revisions part) { return part.empty(); });
    bool is_done = parts.empty();
    if (!is_done && index && order_ == Order::kLastRecords && index->range.last <= last_) {
      PINTLE_ASSIGN_OR_RETURN(is_done, ReadValues(*index, step));
    }
    const std::vector<FileName> names = index ? index->names : std::vector<FileName>();
    if (!is_done) PINTLE_RETURN_IF_ERROR(ReadParts(kind, std::move(parts), names));
    if (GoesOn()) Pass(step);
  }
  return absl::OkStatus();
}

absl::Status SeriesWalk::ReadParts(IndexKind kind, std::vector<Revisions> parts,
                                   const std::vector<FileName>& names) {
  if (kind == IndexKind::kGroup) {
    if (!is_forward()) std::ranges::reverse(parts);
    for (const Revisions part : parts) PINTLE_RETURN_IF_ERROR(ReadIndexed(IndexKind::kRun, part));
    return absl::OkStatus();
  }
  for (bool is_done = false; !is_done;) {
    PINTLE_ASSIGN_OR_RETURN(is_done, ReadSlices(SlicesOf(parts, names)));
  }
  return absl::OkStatus();
}

// False: there are none.
absl::StatusOr<bool> SeriesWalk::ReadValues(const IndexReader::Index& index, Revisions range) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Contents> values, deps_.indexes.ReadValues(index));
  if (!values) return false;
  const std::optional<RecordBlocks> records = RecordBlocks::Of(values->entries);
  if (records) PINTLE_RETURN_IF_ERROR(Visit(*values, *records, range, absl::InfiniteFuture()));
  return records.has_value();
}

// Another segment of these revisions may come from a copy of the cluster. Only its neighbors would
// show that, and the index skips them.
const FileName* SeriesWalk::NamedSegment(Revisions part, const std::vector<FileName>& names) const {
  const auto name = std::ranges::lower_bound(names, part.last, {}, &FileName::last);
  if (part.empty() || name == names.end()) return nullptr;
  for (auto each = std::ranges::lower_bound(segments_, name->first, {}, &FileName::first);
       each != segments_.end() && each->first == name->first; ++each) {
    if (PartName(*each) == PartName(*name)) return &*each;
  }
  return nullptr;
}

// In the order of the walk.
std::vector<SeriesWalk::Slice> SeriesWalk::SlicesOf(const std::vector<Revisions>& parts,
                                                    const std::vector<FileName>& names) const {
  std::vector<Slice> found;
  for (Revisions part : parts) {
    part = part.Within(rest_);
    if (const FileName* named = NamedSegment(part, names)) {
      found.push_back({part, named});
      continue;
    }
    for (auto slice = std::ranges::upper_bound(slices_, part.after, {},
                                               [](const Slice& each) { return each.range.last; });
         slice != slices_.end() && !part.Within(slice->range).empty(); ++slice)
      found.push_back({part.Within(slice->range), slice->segment});
  }
  if (!is_forward()) std::ranges::reverse(found);
  return found;
}

// False: a segment was unusable, and others have been chosen.
absl::StatusOr<bool> SeriesWalk::ReadSlices(const std::vector<Slice>& slices) {
  std::vector<std::string> paths;
  for (size_t i = 0; i < slices.size() && slices[i].segment != nullptr; ++i)
    paths.push_back(deps_.series.Path(*slices[i].segment));
  ReadAhead reads(deps_.files, std::move(paths), deps_.parallel_reads);
  for (const auto& [range, segment] : slices) {
    Pass({range.last, range.after});  // up to its near end
    if (segment == nullptr) {
      hole_ = range;
      damage_ = unusable_;
      damage_.Update(absl::DataLossError(
          absl::StrCat("the archive lacks revisions ", range.after + 1, " to ", range.last)));
      break;
    }
    const absl::StatusOr<Contents> contents = reads.Next();
    const absl::StatusOr<RecordBlocks> records = CheckSegment(*segment, contents);
    if (!records.ok()) {
      if (!IsUnusableFile(records.status())) return records.status();
      unusable_ = records.status();
      segments_.erase(segments_.begin() + (segment - segments_.data()));
      ChooseSegments();
      return false;
    }
    // There is no telling which of the two files is the cluster's.
    if (!deps_.indexes.Accept(*segment, *contents, records->first_of_revisions))
      return CorruptFile(deps_.series.Path(*segment),
                         "and a file next to it have different histories");
    PINTLE_RETURN_IF_ERROR(Visit(*contents, *records, range, segment->time));
    if (is_stopped_) break;
  }
  return true;
}

absl::StatusOr<RecordBlocks> SeriesWalk::CheckSegment(const FileName& name,
                                                      const absl::StatusOr<Contents>& contents) {
  PINTLE_RETURN_IF_ERROR(contents.status());
  RecordBlocks records = RecordBlocks::Of(contents->entries).value_or(RecordBlocks());
  int64_t reached = name.first - 1;
  for (const StoredRecord& record : records.first_of_revisions)
    reached += record.id.revision.main == reached + 1 ? 1 : 0;
  if (reached != name.last) return CorruptFile(deps_.series.Path(name), "has a malformed record");
  return records;
}

absl::StatusOr<int64_t> SeriesWalk::ReadBase(const FileName& base, Revisions range) {
  const std::string path = deps_.series.Path(base);
  absl::StatusOr<Contents> head = deps_.files.Read(path);
  if (head.ok() && (head->pieces == 0 || head->pieces > kMaxListedEntries))
    head = CorruptFile(path, "is no base");
  if (head.ok() && !deps_.indexes.Accept(base, *head))
    head = CorruptFile(path, "belongs to another history");
  PINTLE_RETURN_IF_ERROR(NoteDamage(head.status()));
  if (!head.ok()) return INT64_MAX;
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> paths,
                          deps_.indexes.FindPieces(base, head->pieces, wants_));
  if (!is_forward()) std::ranges::reverse(paths);
  ReadAhead reads(deps_.files, paths, deps_.parallel_reads / 2);
  for (size_t i = 0; i < paths.size() && !is_stopped_; ++i) {
    absl::StatusOr<Contents> piece = reads.Next();
    const auto records = piece.ok() ? RecordBlocks::Of(piece->entries) : std::nullopt;
    if (piece.ok() && !records) piece = CorruptFile(paths[i], "has a malformed record");
    PINTLE_RETURN_IF_ERROR(NoteDamage(piece.status()));
    if (!records) return INT64_MAX;
    PINTLE_RETURN_IF_ERROR(Visit(*piece, *records, range, base.time));
  }
  return head->first_readable;
}

absl::Status SeriesWalk::NoteDamage(const absl::Status& status) {
  damage_ = status;
  return IsUnusableFile(status) ? absl::OkStatus() : status;
}

absl::Status SeriesWalk::Visit(const Contents& file, const RecordBlocks& records, Revisions range,
                               absl::Time time) {
  const std::vector<std::string_view>& blocks = records.blocks;
  for (size_t i = 0; i < blocks.size() && !is_stopped_; ++i)
    PINTLE_RETURN_IF_ERROR(
        VisitBlock(file, blocks[is_forward() ? i : blocks.size() - 1 - i], range, time));
  return absl::OkStatus();
}

absl::Status SeriesWalk::VisitBlock(const Contents& file, std::string_view block, Revisions range,
                                    absl::Time time) {
  const std::vector<StoredRecord> records = RecordsOf(block).value_or(std::vector<StoredRecord>());
  for (size_t i = 0; i < records.size() && !is_stopped_; ++i) {
    const StoredRecord& record = records[is_forward() ? i : records.size() - 1 - i];
    if (!range.Contains(record.id.revision.main)) continue;
    Change change{.id = record.id, .pair = record.pair, .encoded = record.encoded, .time = time};
    SetTimeAndAuthor(file, change);
    if (!wants_({record.pair.key, record.id.tombstone, change.author})) continue;
    PINTLE_ASSIGN_OR_RETURN(const bool goes_on, visit_(change));
    is_stopped_ = !goes_on;
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::archive
