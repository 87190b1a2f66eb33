#include "server/storage/store/leveldb_manifest.h"

#include <algorithm>
#include <cstdint>

#include "base/byte_codec.h"
#include "base/crc32c.h"

namespace pintle::server::storage {
namespace {

using Record = LeveldbRecord;

constexpr size_t kBlockBytes = size_t{32} << 10;

uint32_t Masked(uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xa282ead8U; }

// Bytes of the intact record that lies there; 0: there is none.
size_t RecordBytes(std::string_view bytes, size_t at) {
  const size_t left = std::min(bytes.size(), (at / kBlockBytes + 1) * kBlockBytes) - at;
  if (left < Record::kHeadBytes) return 0;
  const char type = bytes[at + Record::kTypeAt];
  const size_t length = static_cast<uint8_t>(bytes[at + 4]) |
                        static_cast<size_t>(static_cast<uint8_t>(bytes[at + 5])) << 8;
  if (type < Record::kFull || type > Record::kLast || Record::kHeadBytes + length > left) return 0;
  base::ByteReader reader(bytes.substr(at, 4));
  uint32_t stored = 0;
  reader.TakeFixed32(stored);
  const uint32_t crc = base::Crc32c(bytes.substr(at + Record::kTypeAt, 1 + length));
  return stored == Masked(crc) ? Record::kHeadBytes + length : 0;
}

// LevelDB's tags of what an edit says (its version_edit.cc), in the order in which it writes them.
constexpr uint64_t kComparator = 1;
constexpr uint64_t kLogNumber = 2;
constexpr uint64_t kPreviousLogNumber = 9;
constexpr uint64_t kNextFile = 3;
constexpr uint64_t kLastSequence = 4;
constexpr uint64_t kCompactPointer = 5;
constexpr uint64_t kDeletedFile = 6;
constexpr uint64_t kNewFile = 7;

struct Edit {
  std::string_view bytes;
  bool names_comparator = false;
  uint64_t log = 0;
  uint64_t next_file = 0;
  uint64_t last_sequence = 0;
};

Edit ParseEdit(std::string_view bytes) {
  Edit edit{.bytes = bytes};
  base::ByteReader reader(bytes);
  uint64_t tag = 0;
  uint64_t value = 0;
  std::string_view name;
  while (reader.TakeVarint(tag)) {
    if (tag == kComparator) {
      if (!reader.TakeDelimited(name)) break;
      edit.names_comparator = true;
      continue;
    }
    const bool number =
        tag == kLogNumber || tag == kPreviousLogNumber || tag == kNextFile || tag == kLastSequence;
    if (!number || !reader.TakeVarint(value)) break;
    if (tag == kLogNumber) edit.log = value;
    if (tag == kNextFile) edit.next_file = value;
    if (tag == kLastSequence) edit.last_sequence = value;
  }
  return edit;
}

// An internal key is the user key, followed by a sequence number and a type.
bool TakeUserKey(base::ByteReader& reader, std::string& key) {
  constexpr size_t kSuffixBytes = 8;
  std::string_view internal;
  if (!reader.TakeDelimited(internal) || internal.size() < kSuffixBytes) return false;
  key = internal.substr(0, internal.size() - kSuffixBytes);
  return true;
}

// Consumes one field of an edit. False: it is malformed.
bool TakeEditField(uint64_t tag, base::ByteReader& reader, TableChanges& changes) {
  uint64_t number = 0;
  std::string_view text;
  switch (tag) {
    case kComparator:
      return reader.TakeDelimited(text);
    case kLogNumber:
    case kPreviousLogNumber:
    case kNextFile:
    case kLastSequence:
      return reader.TakeVarint(number);
    case kCompactPointer:  // level, key
      return reader.TakeVarint(number) && reader.TakeDelimited(text);
    case kDeletedFile:  // level, table
      return reader.TakeVarint(number) && reader.TakeVarint(changes.removed.emplace_back());
    case kNewFile: {  // level, table, size, smallest key, largest key
      uint64_t level = 0;
      if (!reader.TakeVarint(level) || !reader.TakeVarint(number)) return false;
      LeveldbTable& table = changes.added[number];
      table.level = level;
      return reader.TakeVarint(number) && TakeUserKey(reader, table.smallest) &&
             TakeUserKey(reader, table.largest);
    }
    default:
      return false;
  }
}

// Whether edits may follow on each other like that: a MANIFEST's first one names the comparator, no
// other does, its numbers never go back (0: the edit does not say), and none says again what the
// one before it said.
class EditOrder {
 public:
  bool Take(const Edit& edit) {
    if (edit.names_comparator != first_ || edit.bytes == previous_) return false;
    first_ = false;
    previous_ = edit.bytes;
    return Advances(edit.next_file, next_file_) && Advances(edit.last_sequence, last_sequence_);
  }

 private:
  static bool Advances(uint64_t value, uint64_t& newest) {
    if (value != 0 && value < newest) return false;
    newest = std::max(newest, value);
    return true;
  }

  bool first_ = true;
  std::string_view previous_;
  uint64_t next_file_ = 0;
  uint64_t last_sequence_ = 0;
};

// The record that begins there, in one piece, and where the next one does; nothing: it is not
// whole.
std::optional<std::string> TakeRecord(std::string_view bytes, size_t& at) {
  std::string record;
  for (char type = 0; !Record::IsEnd(type);) {
    if (kBlockBytes - at % kBlockBytes < Record::kHeadBytes)
      at = (at / kBlockBytes + 1) * kBlockBytes;
    const size_t size = at < bytes.size() ? RecordBytes(bytes, at) : 0;
    if (size == 0) return std::nullopt;
    type = bytes[at + Record::kTypeAt];
    record.append(bytes.substr(at + Record::kHeadBytes, size - Record::kHeadBytes));
    at += size;
  }
  return record;
}

}  // namespace

std::optional<size_t> IntactManifestBytes(std::string_view bytes) {
  size_t at = 0;
  size_t edits_end = 0;
  EditOrder order;
  while (at < bytes.size()) {
    if (kBlockBytes - at % kBlockBytes < Record::kHeadBytes) {  // what is left of a block is zeros
      at = (at / kBlockBytes + 1) * kBlockBytes;
      continue;
    }
    const size_t size = RecordBytes(bytes, at);
    if (size == 0) break;
    const char type = bytes[at + Record::kTypeAt];
    const std::string_view payload =
        bytes.substr(at + Record::kHeadBytes, size - Record::kHeadBytes);
    if (Record::IsFront(type) && !order.Take(ParseEdit(payload))) return std::nullopt;
    at += size;
    if (Record::IsEnd(type)) edits_end = at;
  }
  for (size_t behind = at + 1; behind < bytes.size(); ++behind) {
    if (RecordBytes(bytes, behind) > 0 && Record::IsFront(bytes[behind + Record::kTypeAt]))
      return std::nullopt;
  }
  return edits_end;
}

uint64_t LogOfEdit(std::string_view edit) { return ParseEdit(edit).log; }

uint64_t LogOfManifest(std::string_view intact_bytes) {
  uint64_t log = 0;
  size_t at = 0;
  while (const std::optional<std::string> edit = TakeRecord(intact_bytes, at)) {
    if (const uint64_t named = LogOfEdit(*edit); named != 0) log = named;
  }
  return log;
}

std::optional<TableChanges> TablesOfEdit(std::string_view edit) {
  TableChanges changes;
  base::ByteReader reader(edit);
  for (uint64_t tag = 0; reader.TakeVarint(tag);) {
    if (!TakeEditField(tag, reader, changes)) return std::nullopt;
  }
  return changes;
}

std::optional<std::set<uint64_t>> TablesOfManifest(std::string_view intact_bytes) {
  std::set<uint64_t> tables;
  size_t at = 0;
  while (const std::optional<std::string> edit = TakeRecord(intact_bytes, at)) {
    const std::optional<TableChanges> changes = TablesOfEdit(*edit);
    if (!changes) return std::nullopt;
    for (const auto& [number, table] : changes->added) tables.insert(number);
  }
  return tables;
}

std::string LeveldbLog(std::string_view record) {
  std::string log;
  bool first = true;
  do {
    const size_t room = kBlockBytes - log.size() % kBlockBytes;
    if (room < Record::kHeadBytes) log.append(room, '\0');
    const size_t left = kBlockBytes - log.size() % kBlockBytes - Record::kHeadBytes;
    const std::string_view part = record.substr(0, left);
    record.remove_prefix(part.size());
    const bool last = record.empty();
    const char type =
        first ? (last ? Record::kFull : Record::kFirst) : (last ? Record::kLast : Record::kMiddle);
    const uint32_t crc = base::ExtendCrc32c(base::Crc32c({&type, 1}), part);
    base::AppendFixed32(log, Masked(crc));
    log.push_back(static_cast<char>(part.size()));
    log.push_back(static_cast<char>(part.size() >> 8));
    log.push_back(type);
    log.append(part);
    first = false;
  } while (!record.empty());
  return log;
}

}  // namespace pintle::server::storage
