#include "server/storage/store/key_list.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/byte_codec.h"
#include "base/hash64.h"

namespace pintle::server::storage {
namespace {

// Of mvccpb.KeyValue.
constexpr char kPairKeyTag = 1 << 3 | 2;
constexpr char kPairValueTag = 5 << 3 | 2;
constexpr size_t kMaxEntryNumberBytes = 50;

// An encoded pair around its value. kv::ParseKeyValue would add 3% to the cost of a put.
struct PairParts {
  std::string_view key;
  std::string_view before_value;  // directly behind the key
  std::string_view after_value;
};

// `at` is at the tag of a length-delimited field. Returns its bytes, as far as they exist.
inline std::string_view SkipPairField(const char*& at, const char* end) {
  if (++at == end) return {at, 0};
  size_t size = static_cast<uint8_t>(*at) & 0x7fU;
  for (unsigned shift = 7; (*at++ & 0x80) != 0 && at < end; shift += 7)
    size |= size_t{static_cast<uint8_t>(*at) & 0x7fU} << shift % 64;
  size = std::min<size_t>(size, end - at);
  return {std::exchange(at, at + size), size};
}

inline PairParts SplitPair(std::string_view record) {
  const char* at = record.data();
  const char* const end = at + record.size();
  PairParts parts{.key = SkipPairField(at, end)};
  const char* const integers = at;
  while (at < end && *at != kPairValueTag) {
    for (++at; at < end && (*at++ & 0x80) != 0;) continue;
  }
  parts.before_value = {integers, static_cast<size_t>(at - integers)};
  if (at < end) SkipPairField(at, end);
  parts.after_value = {at, static_cast<size_t>(end - at)};
  return parts;
}

inline char* PutListNumber(char* out, uint64_t number) {
  for (; number >= 0x80; number >>= 7) *out++ = static_cast<char>(number | 0x80);
  *out = static_cast<char>(number);
  return out + 1;
}

// The seed ties the list to its segment.
uint64_t KeyListChecksum(std::string_view entries, const SegmentInfo& info) {
  return base::Hash64(entries, static_cast<uint64_t>(info.first.main) + info.records);
}

}  // namespace

void KeyListBuilder::Add(kv::Revision revision, std::string_view record) {
  if (record.empty() || record.front() != kPairKeyTag) return;  // ParseKeyList will miss it
  const auto [key, before_value, after_value] = SplitPair(record);
  const size_t fields = before_value.size() + after_value.size();
  if (const size_t end = size_ + kMaxEntryNumberBytes + key.size() + fields; end > capacity_)
    Grow(end);
  if (key.size() > last_key_.size()) last_key_.resize(key.size());
  constexpr size_t kWord = sizeof(uint64_t);
  const size_t comparable = std::min(key.size(), last_key_size_) / kWord * kWord;
  size_t shared = 0;
  char* const last_key = last_key_.data();
  while (shared < comparable && std::memcmp(&key[shared], last_key + shared, kWord) == 0)
    shared += kWord;
  const size_t rest = key.size() - shared;
  std::memcpy(last_key + shared, key.data() + shared, rest);
  last_key_size_ = key.size();
  char* out = PutListNumber(&bytes_[size_], static_cast<uint64_t>(revision.sub));
  out = PutListNumber(PutListNumber(out, record.size()), shared);
  out = PutListNumber(PutListNumber(out, rest), fields);
  std::memcpy(out, key.data() + shared, rest + before_value.size());
  std::ranges::copy(after_value, out + rest + before_value.size());
  size_ = out + rest + fields - bytes_.get();
}

void KeyListBuilder::Grow(size_t bytes) {
  constexpr size_t kUsualListBytes = size_t{1} << 20;  // untouched pages cost nothing
  capacity_ = std::max(kUsualListBytes, 2 * bytes);
  auto larger = std::make_unique_for_overwrite<char[]>(capacity_);
  std::copy_n(bytes_.get(), size_, larger.get());
  bytes_ = std::move(larger);
}

std::string_view KeyListBuilder::Finish(const SegmentInfo& info) {
  const size_t end = size_ + kKeyListTrailerBytes;
  if (end > capacity_) Grow(end);
  std::string trailer;
  base::AppendFixed64(trailer, KeyListChecksum({bytes_.get(), size_}, info));
  base::AppendFixed64(trailer, end);
  std::ranges::copy(trailer, &bytes_[size_]);
  return {bytes_.get(), end};
}

uint64_t KeyListBytes(std::string_view trailer) {
  base::ByteReader reader(trailer);
  uint64_t checksum = 0;
  uint64_t bytes = 0;
  return reader.TakeFixed64(checksum) && reader.TakeFixed64(bytes) ? bytes : 0;
}

bool IsKeyListIntact(std::string_view list, const SegmentInfo& info) {
  if (list.size() < kKeyListTrailerBytes) return false;
  const size_t size = list.size() - kKeyListTrailerBytes;
  uint64_t checksum = 0;
  base::ByteReader(list.substr(size)).TakeFixed64(checksum);
  return checksum == KeyListChecksum(list.substr(0, size), info);
}

std::optional<std::vector<kv::RecordOutline>> ParseKeyList(std::string_view list,
                                                           const SegmentInfo& info) {
  base::ByteReader reader(list.substr(0, list.size() - kKeyListTrailerBytes));
  std::vector<kv::RecordOutline> records;
  std::string key;
  while (!reader.empty()) {
    uint64_t sub = 0, record_bytes = 0, shared = 0, rest_size = 0, fields_size = 0;
    for (uint64_t* number : {&sub, &record_bytes, &shared, &rest_size, &fields_size})
      reader.TakeVarint(*number);
    std::string_view rest, fields;
    kv::KeyValueView pair;
    if (!reader.TakeBytes(rest_size, rest) || !reader.TakeBytes(fields_size, fields) ||
        shared > key.size() || !kv::ParseKeyValue(fields, pair))
      return std::nullopt;
    const kv::Revision revision{pair.mod_revision, static_cast<int64_t>(sub)};
    if (records.empty() ? revision != info.first : revision <= records.back().revision)
      return std::nullopt;
    records.push_back({.revision = revision,
                       .key = key.erase(shared).append(rest),
                       .tombstone = pair.version == 0,
                       .record_bytes = record_bytes,
                       .create_revision = pair.create_revision,
                       .version = pair.version,
                       .lease = pair.lease});
  }
  if (records.size() != info.records) return std::nullopt;
  return records;
}

}  // namespace pintle::server::storage
