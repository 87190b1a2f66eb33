#include "server/archive/writer/index_builder.h"

#include <algorithm>

#include "base/check.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

// The witness that a part has for `revision`. 0: it has no record of that revision.
uint64_t WitnessAmong(const std::vector<StoredRecord>& records, int64_t revision) {
  const auto first = std::ranges::find(
      records, revision, [](const StoredRecord& each) { return each.id.revision.main; });
  return first == records.end() ? 0 : WitnessOf(first->stored_key, first->encoded);
}

// Growing a string in place would double its capacity, and the index would be full that much
// sooner. So a buffer that is too small is replaced by one of the right size.
void ReplaceEntry(std::string& entry, const StoredRecord& record) {
  constexpr size_t kLengthsBytes = 8;
  const size_t bytes = record.stored_key.size() + record.encoded.size() + kLengthsBytes;
  if (bytes > entry.capacity()) std::string().swap(entry);
  entry.clear();
  entry.reserve(bytes);
  AppendEntry(entry, record.stored_key, record.encoded);
}

}  // namespace

// A leader that is resumed from a memory image continues its epoch, so two files of one series can
// have different writes for one revision. An index over both would describe a state that never
// existed. Their witnesses, which are hashes of a revision's first record, show the difference.
bool IndexBuilder::AgreesWith(const FileName& name, const Contents& part,
                              const std::vector<StoredRecord>& records) const {
  // Both are for the index's last revision. A part that follows it carries that witness, and one
  // that overlaps it has the record itself.
  const uint64_t ours = index_.witness;
  const uint64_t theirs =
      name.first > range_.last ? part.previous_witness : WitnessAmong(records, range_.last);
  // A compacted revision has no witness, and that is no evidence of another history.
  return ours == 0 || theirs == 0 || ours == theirs;
}

// The index stands for all of its parts, so it begins as the first does and ends as the last does.
void IndexBuilder::AddPart(const FileName& name, const Contents& part, std::string_view key_list) {
  const int64_t first_revision = empty() ? name.first : range_.first;
  if (empty()) index_.previous_witness = part.previous_witness;
  range_ = name;
  range_.first = first_revision;
  index_.origin = part.origin;
  index_.witness = part.witness;
  AppendEntry(index_.entries, PartName(name), key_list);
}

void IndexBuilder::AddValues(const std::vector<StoredRecord>& records) {
  PINTLE_CHECK(!empty() && has_values_, "values follow their part, and none follow dropped ones");
  constexpr size_t kBytesPerKey = 128;  // of the map and its allocations
  std::string key;                      // reused, so that a known key costs no allocation
  for (const StoredRecord& record : records) {
    const auto [place, is_new] = last_records_.try_emplace(key.assign(record.pair.key));
    LastRecord& last = place->second;
    if (is_new) values_bytes_ += key.size() + kBytesPerKey;
    values_bytes_ -= last.entry.capacity();
    last.revision = record.id.revision;
    ReplaceEntry(last.entry, record);
    values_bytes_ += last.entry.capacity();
  }
}

void IndexBuilder::DropValues() {
  has_values_ = false;
  last_records_.clear();
  values_bytes_ = 0;
}

// Its records are in the order of their revisions, like those of a segment.
Contents IndexBuilder::ValuesFile() const {
  std::vector<const LastRecord*> ordered;
  ordered.reserve(last_records_.size());
  for (const auto& [key, last] : last_records_) ordered.push_back(&last);
  std::ranges::sort(ordered, {}, &LastRecord::revision);
  Contents values{.origin = index_.origin};
  values.entries.reserve(values_bytes_);
  for (const LastRecord* last : ordered) values.entries += last->entry;
  return values;
}

absl::Status IndexBuilder::Write(ArchiveFiles& files, const std::string& series, IndexKind kind,
                                 uint64_t writer) const {
  PINTLE_CHECK(!empty(), "an index has at least one part");
  IndexName name{kind, range_};
  name.range.writer = writer;
  // Readers list only the indexes. The values come first, so that whoever finds the index finds
  // them too.
  if (has_values_)
    PINTLE_RETURN_IF_ERROR(files.Write(ValuesPath(series, name), ValuesFile()).status());
  return files.Write(IndexPath(series, name), index_).status();
}

}  // namespace pintle::server::archive
