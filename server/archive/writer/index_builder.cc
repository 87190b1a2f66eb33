#include "server/archive/writer/index_builder.h"

#include <algorithm>

#include "base/status_macros.h"

namespace pintle::server::archive {

bool IndexBuilder::AgreesWith(const FileName& name, const Contents& part,
                              const std::vector<StoredRecord>& records) const {
  uint64_t witness = part.previous_witness;
  if (name.first <= range_.last) {
    const auto shared = std::ranges::find(
        records, range_.last, [](const StoredRecord& each) { return each.id.revision.main; });
    witness = shared == records.end() ? 0 : WitnessOf(shared->stored_key, shared->encoded);
  }
  return witness == 0 || index_.witness == 0 || witness == index_.witness;
}

void IndexBuilder::AddPart(const FileName& name, const Contents& part, std::string_view key_list) {
  const int64_t first = empty() ? name.first : range_.first;
  if (empty()) index_ = {.previous_witness = part.previous_witness};
  range_ = name;
  range_.first = first;
  index_.origin = part.origin;
  index_.witness = part.witness;
  AppendEntry(index_.entries, PartName(name), key_list);
}

void IndexBuilder::AddValues(const std::vector<StoredRecord>& records) {
  constexpr size_t kBytesPerKey = 128;  // of the map and its allocations
  constexpr size_t kLengthsBytes = 8;
  std::string key;
  for (const StoredRecord& record : records) {
    LastRecord& last = last_[key.assign(record.pair.key)];
    if (last.entry.empty()) last_bytes_ += key.size() + kBytesPerKey;
    last_bytes_ -= last.entry.capacity();
    last.revision = record.id.revision;
    // Growing in place would double the capacity.
    const size_t bytes = record.stored_key.size() + record.encoded.size() + kLengthsBytes;
    if (bytes > last.entry.capacity()) std::string().swap(last.entry);
    last.entry.clear();
    last.entry.reserve(bytes);
    AppendEntry(last.entry, record.stored_key, record.encoded);
    last_bytes_ += last.entry.capacity();
  }
}

void IndexBuilder::DropValues() {
  has_values_ = false;
  last_.clear();
  last_bytes_ = 0;
}

absl::Status IndexBuilder::Write(ArchiveFiles& files, const std::string& series, IndexKind kind,
                                 uint64_t writer) const {
  IndexName name{kind, range_};
  name.range.writer = writer;
  if (has_values_) {
    std::vector<const LastRecord*> ordered;
    ordered.reserve(last_.size());
    for (const auto& [key, last] : last_) ordered.push_back(&last);
    std::ranges::sort(ordered, {}, &LastRecord::revision);
    Contents values{.origin = index_.origin};
    values.entries.reserve(last_bytes_);
    for (const LastRecord* last : ordered) values.entries += last->entry;
    PINTLE_RETURN_IF_ERROR(files.Write(ValuesPath(series, name), values).status());
  }
  return files.Write(IndexPath(series, name), index_).status();
}

}  // namespace pintle::server::archive
