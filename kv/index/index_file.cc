#include "kv/index/index_file.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "kv/record/parts.h"

namespace pintle::kv {
namespace {

constexpr uint64_t kIndexFileFormat = 1;
constexpr std::string_view kIndexFileMagic = "PINTLEIX";
constexpr char kIndexHead = 'h';
constexpr char kUpdateHead = 'u';
constexpr char kIndexKeys = 'k';
constexpr char kIndexEnd = 'e';
constexpr size_t kPartBytes = size_t{1} << 20;
// A part has one key too many at most, with all its versions.
constexpr size_t kLongestPart = size_t{256} << 20;

size_t SharedBytes(std::string_view a, std::string_view b) {
  const auto end = std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first;
  return static_cast<size_t>(end - a.begin());
}

// The key is told from the one before it.
void AppendEntry(std::string& out, const KeyEntry& entry, std::string_view before) {
  const size_t shared = SharedBytes(before, entry.key());
  base::AppendVarint(out, shared);
  base::AppendVarint(out, entry.key().size() - shared);
  out.append(entry.key().substr(shared));
  const NewVersion newest = entry.newest();
  base::AppendVarint(out, static_cast<uint64_t>(newest.revision.main));
  base::AppendVarint(out, static_cast<uint64_t>(newest.revision.sub));
  base::AppendVarint(out, static_cast<uint64_t>(newest.create_revision));
  base::AppendVarint(out, static_cast<uint64_t>(newest.version));
  base::AppendVarint(out, static_cast<uint64_t>(newest.lease.value()));
  base::AppendVarint(out, newest.record_bytes);
  base::AppendVarint(out, entry.past().count);
  for (const OldVersion& old : entry.past().items()) {
    base::AppendVarint(out, static_cast<uint64_t>(old.main));
    base::AppendVarint(out, old.sub);
    base::AppendVarint(out, uint64_t{old.record_bytes} << 1 | old.tombstone);
  }
}

class IndexFileWriter {
 public:
  IndexFileWriter(std::shared_ptr<const void> holder, KeyTree::Root keys, int64_t revision,
                  int64_t since)
      : holder_(std::move(holder)), keys_(keys), revision_(revision), since_(since) {}

  std::string Next() {
    std::string out;
    if (step_ == Step::kHead) {
      std::string body(kIndexFileMagic);
      base::AppendFixed64(body, kIndexFileFormat);
      base::AppendFixed64(body, static_cast<uint64_t>(revision_));
      if (since_ > 0) base::AppendFixed64(body, static_cast<uint64_t>(since_));
      checksum_ = AppendPart(out, since_ > 0 ? kUpdateHead : kIndexHead, body, 0);
      step_ = Step::kKeys;
    } else if (step_ == Step::kKeys) {
      checksum_ = AppendPart(out, kIndexKeys, Keys(), checksum_);
    } else if (step_ == Step::kEnd) {
      std::string body;
      base::AppendFixed64(body, count_);
      checksum_ = AppendPart(out, kIndexEnd, body, checksum_);
      step_ = Step::kDone;
    }
    return out;
  }

 private:
  enum class Step { kHead, kKeys, kEnd, kDone };

  std::string Keys() {
    std::string body;
    std::string_view before;
    std::string next;
    KeyTree::Walk<Visiting::kAll>(keys_, {.first = next_}, [&](const KeyEntry& entry) {
      if (entry.mod_revision() <= since_) return true;
      if (body.size() >= kPartBytes) {
        next = entry.key();
        return false;
      }
      AppendEntry(body, entry, before);
      before = entry.key();
      ++count_;
      return true;
    });
    if (next.empty()) step_ = Step::kEnd;
    next_ = std::move(next);
    return body;
  }

  const std::shared_ptr<const void> holder_;
  const KeyTree::Root keys_;
  const int64_t revision_, since_;
  Step step_ = Step::kHead;
  std::string next_;  // the first key that has not been written
  uint64_t count_ = 0;
  uint64_t checksum_ = 0;
};

absl::Status NotWritten() { return absl::DataLossError("the key index file is corrupt"); }

uint32_t TakeNumber32(base::ByteReader& reader) {
  uint64_t number = 0;
  reader.TakeVarint(number);
  return static_cast<uint32_t>(number);
}

int64_t TakeNumber64(base::ByteReader& reader) {
  uint64_t number = 0;
  reader.TakeVarint(number);
  return static_cast<int64_t>(number);
}

// False when they are not all there; `past` is to be freed all the same.
bool TakePast(base::ByteReader& reader, Past& past) {
  constexpr size_t kLeastBytes = 3;  // of each
  const uint32_t count = TakeNumber32(reader);
  if (count == 0) return reader.ok();
  if (count > reader.rest().size() / kLeastBytes) return false;
  past = {OldVersions::New(count + 1), count};
  for (OldVersion& old : std::span(past.versions->items, count)) {
    old.main = TakeNumber64(reader);
    old.sub = TakeNumber32(reader);
    const auto size = static_cast<uint64_t>(TakeNumber64(reader));
    old.tombstone = size & 1;
    old.record_bytes = (size >> 1) & 0x7fffffffu;
  }
  return reader.ok();
}

void FreeWithPast(KeyEntry* entry) {
  OldVersions::Free(entry->past().versions);
  KeyEntry::Free(entry);
}

}  // namespace

ByteSource IndexFileOf(std::shared_ptr<const void> holder, KeyTree::Root keys, int64_t revision,
                       int64_t since) {
  return [writer = std::make_shared<IndexFileWriter>(std::move(holder), keys, revision, since)] {
    return writer->Next();
  };
}

IndexFileReader::~IndexFileReader() { std::ranges::for_each(entries_, FreeWithPast); }

absl::Status IndexFileReader::ReadPart(char kind, std::string_view& body) {
  for (;;) {
    const auto part = FirstPart(std::string_view(buffer_).substr(taken_), kLongestPart, checksum_);
    PINTLE_RETURN_IF_ERROR(part.status());
    if (part->has_value()) {
      if ((*part)->kind != kind) return absl::NotFoundError("unexpected section type");
      checksum_ = (*part)->checksum;
      taken_ += (*part)->size;
      body = (*part)->body;
      return absl::OkStatus();
    }
    buffer_.erase(0, std::exchange(taken_, 0));
    PINTLE_ASSIGN_OR_RETURN(const std::string more, bytes_());
    if (more.empty()) return NotWritten();
    buffer_ += more;
  }
}

absl::StatusOr<int64_t> IndexFileReader::ReadRevision() {
  std::string_view body;
  checksum_ = 0;
  absl::Status read = ReadPart(kIndexHead, body);
  const bool is_update = absl::IsNotFound(read);
  if (is_update) read = ReadPart(kUpdateHead, body);
  PINTLE_RETURN_IF_ERROR(read);
  base::ByteReader reader(body);
  std::string_view magic;
  uint64_t format = 0;
  uint64_t revision = 0;
  reader.TakeBytes(kIndexFileMagic.size(), magic);
  reader.TakeFixed64(format);
  reader.TakeFixed64(revision);
  since_ = 0;
  if (uint64_t since = 0; is_update && reader.TakeFixed64(since))
    since_ = static_cast<int64_t>(since);
  if (!reader.ok() || magic != kIndexFileMagic || format != kIndexFileFormat) return NotWritten();
  return revision_ = static_cast<int64_t>(revision);
}

absl::StatusOr<int64_t> IndexFileReader::ReadKeys(int64_t newest) {
  if (since_ != 0 || revision_ > newest) return NotWritten();
  PINTLE_RETURN_IF_ERROR(ReadSection(entries_));
  int64_t reached = revision_;
  std::vector<KeyEntry*> changed;
  while (ReadRevision().ok() && since_ == reached && revision_ <= newest) {
    std::vector<KeyEntry*> update;
    if (!ReadSection(update).ok()) {
      std::ranges::for_each(update, FreeWithPast);
      break;
    }
    changed.insert(changed.end(), update.begin(), update.end());
    reached = revision_;
  }
  if (!changed.empty()) Merge(std::move(changed));
  for (const KeyEntry* entry : entries_) {
    has_leases_ = has_leases_ || entry->lease();
    record_bytes_ += entry->AsOld().bytes_with_key();
    for (const OldVersion& old : entry->past().items()) record_bytes_ += old.bytes_with_key();
  }
  return reached;
}

// Of each key the entry that was read last stays.
void IndexFileReader::Merge(std::vector<KeyEntry*> changed) {
  std::ranges::stable_sort(changed, {}, &KeyEntry::key);
  std::vector<KeyEntry*> merged(entries_.size() + changed.size());
  std::ranges::merge(entries_, changed, merged.begin(), {}, &KeyEntry::key, &KeyEntry::key);
  entries_.clear();
  for (KeyEntry* entry : merged) {
    if (entries_.empty() || entries_.back()->key() != entry->key()) {
      entries_.push_back(entry);
    } else {
      FreeWithPast(std::exchange(entries_.back(), entry));
    }
  }
}

absl::Status IndexFileReader::ReadSection(std::vector<KeyEntry*>& entries) {
  std::string_view body;
  absl::Status read;
  while ((read = ReadPart(kIndexKeys, body)).ok()) PINTLE_RETURN_IF_ERROR(TakeKeys(body, entries));
  if (!absl::IsNotFound(read)) return read;
  PINTLE_RETURN_IF_ERROR(ReadPart(kIndexEnd, body));
  uint64_t count = 0;
  base::ByteReader(body).TakeFixed64(count);
  return count == entries.size() ? absl::OkStatus() : NotWritten();
}

absl::Status IndexFileReader::TakeKeys(std::string_view body,
                                       std::vector<KeyEntry*>& entries) const {
  base::ByteReader reader(body);
  std::string key;
  while (!reader.empty()) {
    uint64_t shared = 0;
    std::string_view rest;
    if (!reader.TakeVarint(shared) || !reader.TakeDelimited(rest) || shared > key.size()) {
      return NotWritten();
    }
    key.resize(shared);
    key.append(rest);
    const std::string_view before = entries.empty() ? "" : entries.back()->key();
    if (key <= before) return NotWritten();
    NewVersion newest;
    newest.revision.main = TakeNumber64(reader);
    newest.revision.sub = TakeNumber64(reader);
    newest.create_revision = TakeNumber64(reader);
    newest.version = TakeNumber64(reader);
    newest.lease = LeaseId(TakeNumber64(reader));
    newest.record_bytes = TakeNumber32(reader);
    Past past;
    const bool whole = TakePast(reader, past);
    entries.push_back(KeyEntry::New(key, newest, past));
    if (!whole || newest.revision.main > revision_) return NotWritten();
  }
  return absl::OkStatus();
}

void IndexFileReader::Fill(KeyIndex& index) {
  index.Fill(entries_);
  entries_.clear();
}

}  // namespace pintle::kv
