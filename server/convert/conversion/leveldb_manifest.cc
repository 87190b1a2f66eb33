#include "server/convert/conversion/leveldb_manifest.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/byte_codec.h"
#include "base/crc32c.h"

namespace pintle::server::conversion {
namespace {

// LevelDB's doc/log_format.md: an edit is one or more fragments, none of which crosses a block.
// A fragment's header has a checksum (4), a length (2) and a type (1).
constexpr size_t kLogBlockBytes = size_t{32} << 10;
constexpr size_t kFragmentHeaderBytes = 7;
enum FragmentType : char { kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

struct Fragment {
  bool begins_edit = false;
  bool ends_edit = false;
  std::string_view payload;
};

std::optional<Fragment> FragmentAt(std::string_view bytes, size_t at) {
  const std::string_view rest = bytes.substr(at, kLogBlockBytes - at % kLogBlockBytes);
  if (rest.size() < kFragmentHeaderBytes) return std::nullopt;
  const size_t length = static_cast<uint8_t>(rest[4]) | size_t{static_cast<uint8_t>(rest[5])} << 8;
  const char type = rest[6];
  if (type < kFull || type > kLast || kFragmentHeaderBytes + length > rest.size())
    return std::nullopt;
  uint32_t stored = 0;
  base::ByteReader(rest).TakeFixed32(stored);
  const uint32_t crc = base::Crc32c(rest.substr(6, 1 + length));
  if (stored != ((crc >> 15) | (crc << 17)) + 0xa282ead8U) return std::nullopt;
  return Fragment{.begins_edit = type == kFull || type == kFirst,
                  .ends_edit = type == kFull || type == kLast,
                  .payload = rest.substr(kFragmentHeaderBytes, length)};
}

// The leading fields of an edit (LevelDB's version_edit.cc); 0: absent.
struct EditHeader {
  bool names_comparator = false;
  uint64_t log = 0;
  uint64_t next_file = 0;
  uint64_t last_sequence = 0;
};

EditHeader ParseEditHeader(std::string_view edit) {
  enum Tag : uint64_t { kComparator = 1, kLog = 2, kNextFile = 3, kSequence = 4, kOlderLog = 9 };
  EditHeader header;
  base::ByteReader reader(edit);
  std::string_view name;
  uint64_t unused = 0;
  for (uint64_t tag = 0; reader.TakeVarint(tag);) {
    if (tag == kComparator) {
      header.names_comparator = reader.TakeDelimited(name);
    } else if (tag == kLog) {
      reader.TakeVarint(header.log);
    } else if (tag == kNextFile) {
      reader.TakeVarint(header.next_file);
    } else if (tag == kSequence) {
      reader.TakeVarint(header.last_sequence);
    } else if (tag != kOlderLog || !reader.TakeVarint(unused)) {
      break;
    }
  }
  return header;
}

// Only the first edit names the comparator, counters never decrease, and no edit is repeated.
class EditSequence {
 public:
  bool Add(std::string edit) {
    const EditHeader header = ParseEditHeader(edit);
    if (header.names_comparator != previous_.empty() || edit == previous_) return false;
    previous_ = std::move(edit);
    if (header.log != 0) log_ = header.log;
    return Advance(next_file_, header.next_file) && Advance(last_sequence_, header.last_sequence);
  }
  uint64_t log() const { return log_; }

 private:
  static bool Advance(uint64_t& counter, uint64_t value) {
    if (value != 0 && value < counter) return false;
    counter = std::max(counter, value);
    return true;
  }

  std::string previous_;
  uint64_t log_ = 0;
  uint64_t next_file_ = 0;
  uint64_t last_sequence_ = 0;
};

}  // namespace

std::optional<IntactManifest> CheckManifest(std::string_view bytes) {
  IntactManifest intact;
  EditSequence edits;
  std::string edit;
  size_t at = 0;
  while (at < bytes.size()) {
    if (const size_t left = kLogBlockBytes - at % kLogBlockBytes; left < kFragmentHeaderBytes) {
      at += left;  // padding
      continue;
    }
    const std::optional<Fragment> fragment = FragmentAt(bytes, at);
    if (!fragment) break;
    if (fragment->begins_edit) edit.clear();
    edit.append(fragment->payload);
    at += kFragmentHeaderBytes + fragment->payload.size();
    if (!fragment->ends_edit) continue;
    if (!edits.Add(std::exchange(edit, {}))) return std::nullopt;
    intact = {.bytes = at, .log = edits.log()};
  }
  for (++at; at < bytes.size(); ++at) {
    const std::optional<Fragment> later = FragmentAt(bytes, at);
    if (later && later->begins_edit) return std::nullopt;
  }
  return intact;
}

}  // namespace pintle::server::conversion
