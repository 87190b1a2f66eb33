#include "net/http2/hpack_decoder.h"

#include <array>
#include <utility>

#include "net/http2/huffman.h"

namespace pintle::net {
namespace {

using HpackResult = HpackDecoder::Result;

constexpr size_t kEntryOverheadBytes = 32;  // §4.1
constexpr size_t kMaxTextBytes = size_t{64} << 10;
constexpr size_t kKeptBufferBytes = 1024;
constexpr size_t kMaxLastPathBytes = 64;

// Appendix A.
// clang-format off
constexpr std::array<std::pair<std::string_view, std::string_view>, HpackDecoder::kStaticEntries> kStaticTable = {{
    {":authority", ""}, {":method", "GET"}, {":method", "POST"}, {":path", "/"},
    {":path", "/index.html"}, {":scheme", "http"}, {":scheme", "https"}, {":status", "200"},
    {":status", "204"}, {":status", "206"}, {":status", "304"}, {":status", "400"},
    {":status", "404"}, {":status", "500"}, {"accept-charset", ""},
    {"accept-encoding", "gzip, deflate"}, {"accept-language", ""}, {"accept-ranges", ""},
    {"accept", ""}, {"access-control-allow-origin", ""}, {"age", ""}, {"allow", ""},
    {"authorization", ""}, {"cache-control", ""}, {"content-disposition", ""},
    {"content-encoding", ""}, {"content-language", ""}, {"content-length", ""},
    {"content-location", ""}, {"content-range", ""}, {"content-type", ""}, {"cookie", ""},
    {"date", ""}, {"etag", ""}, {"expect", ""}, {"expires", ""}, {"from", ""}, {"host", ""},
    {"if-match", ""}, {"if-modified-since", ""}, {"if-none-match", ""}, {"if-range", ""},
    {"if-unmodified-since", ""}, {"last-modified", ""}, {"link", ""}, {"location", ""},
    {"max-forwards", ""}, {"proxy-authenticate", ""}, {"proxy-authorization", ""}, {"range", ""},
    {"referer", ""}, {"refresh", ""}, {"retry-after", ""}, {"server", ""}, {"set-cookie", ""},
    {"strict-transport-security", ""}, {"transfer-encoding", ""}, {"user-agent", ""},
    {"vary", ""}, {"via", ""}, {"www-authenticate", ""}}};
// clang-format on

// §5.1. `mask` is the integer's part of the first byte.
inline HpackResult TakeInteger(std::string_view& bytes, uint8_t mask, uint64_t& value) {
  if (bytes.empty()) return HpackResult::kIncomplete;
  value = static_cast<uint8_t>(bytes.front()) & mask;
  size_t used = 1;
  for (bool more = value == mask; more; ++used) {
    if (used > 5) return HpackResult::kError;
    if (used == bytes.size()) return HpackResult::kIncomplete;
    const auto byte = static_cast<uint8_t>(bytes[used]);
    value += uint64_t{byte & 0x7fU} << (7 * (used - 1));
    more = byte >= 0x80;
  }
  bytes.remove_prefix(used);
  return HpackResult::kField;
}

struct EncodedText {
  std::string_view bytes;
  bool huffman = false;

  bool Decode(std::string& buffer, std::string_view& text) const {
    if (huffman) return DecodeHuffman(bytes, buffer, text);
    text = bytes;
    return true;
  }
};

// §5.2.
inline HpackResult TakeEncodedText(std::string_view& bytes, EncodedText& text) {
  text.huffman = !bytes.empty() && static_cast<uint8_t>(bytes.front()) >= 0x80;
  uint64_t size = 0;
  const HpackResult result = TakeInteger(bytes, 0x7f, size);
  if (result != HpackResult::kField) return result;
  if (size > kMaxTextBytes) return HpackResult::kError;
  if (size > bytes.size()) return HpackResult::kIncomplete;
  text.bytes = {bytes.data(), size};
  bytes.remove_prefix(size);
  return HpackResult::kField;
}

}  // namespace

bool HpackDecoder::ChangesTable(std::string_view block) {
  while (!block.empty()) {
    const auto first = static_cast<uint8_t>(block.front());
    const bool indexed = first >= 0x80;
    if (!indexed && first >= 0x20) return true;
    uint64_t index = 0;
    if (TakeInteger(block, indexed ? 0x7f : 0x0f, index) != Result::kField) return true;
    if (indexed) continue;
    EncodedText text;
    if (index == 0 && TakeEncodedText(block, text) != Result::kField) return true;
    if (TakeEncodedText(block, text) != Result::kField) return true;
  }
  return false;
}

HpackDecoder::Result HpackDecoder::Next(std::string_view& bytes, Field& field) {
  uint64_t number = 0;
  while (!bytes.empty() && (bytes.front() & 0xe0) == 0x20) {  // §6.3
    if (in_block_) return Result::kError;
    const Result result = TakeInteger(bytes, 0x1f, number);
    if (result != Result::kField) return result;
    if (number > kTableBytes) return Result::kError;
    EvictTo(max_size_ = number);
  }
  if (bytes.empty()) return Result::kIncomplete;
  in_block_ = true;
  if ((bytes.front() & 0x80) == 0) return TakeLiteral(bytes, field);
  const Result result = TakeInteger(bytes, 0x7f, number);  // §6.1
  return result != Result::kField || Look(number, field) ? result : Result::kError;
}

// §6.2.
HpackDecoder::Result HpackDecoder::TakeLiteral(std::string_view& bytes, Field& field) {
  const bool indexed = (bytes.front() & 0x40) != 0;
  if (!indexed && !last_path_.encoded.empty() && bytes.starts_with(last_path_.encoded)) {
    bytes.remove_prefix(last_path_.encoded.size());
    field = {":path", last_path_.value, last_path_.id};
    return Result::kField;
  }
  std::string_view rest = bytes;
  uint64_t index = 0;
  EncodedText name;
  EncodedText value;
  Result result = TakeInteger(rest, indexed ? 0x3f : 0x0f, index);
  if (result == Result::kField && index == 0) result = TakeEncodedText(rest, name);
  if (result == Result::kField) result = TakeEncodedText(rest, value);
  if (result != Result::kField) return result;
  const std::string_view encoded = bytes.substr(0, bytes.size() - rest.size());
  bytes = rest;

  if (text_.size() > size_ + kTableBytes / 2) DropEvictedText();
  if (!(index == 0 ? name.Decode(name_buffer_, field.name) : Look(index, field)) ||
      !value.Decode(value_buffer_, field.value)) {
    return Result::kError;
  }
  field.id = 0;
  if (indexed) {
    Insert(field);
  } else if (index <= kStaticEntries && field.name == ":path" &&
             encoded.size() <= kMaxLastPathBytes) {
    last_path_.encoded = encoded;
    last_path_.value = field.value;
    field.id = ++last_path_.id;
  }
  return Result::kField;
}

bool HpackDecoder::Look(uint64_t index, Field& field) const {
  if (index == 0 || index > kStaticTable.size() + entries_.size()) return false;
  if (index <= kStaticTable.size()) {
    field = {kStaticTable[index - 1].first, kStaticTable[index - 1].second, index};
    return true;
  }
  const uint64_t age = index - kStaticTable.size() - 1;
  const Entry& entry = entries_[entries_.size() - 1 - age];
  const char* const name = text_.data() + (entry.position - text_position_);
  field = {{name, entry.name_bytes},
           {name + entry.name_bytes, entry.value_bytes},
           kStaticTable.size() + inserted_ - age};
  return true;
}

// §4.4. The name may be that of an entry which this evicts.
void HpackDecoder::Insert(Field& field) {
  const size_t size = field.name.size() + field.value.size() + kEntryOverheadBytes;
  if (size > max_size_) return EvictTo(0);
  EvictTo(max_size_ - size);
  entries_.push_back({text_position_ + text_.size(), static_cast<uint32_t>(field.name.size()),
                      static_cast<uint32_t>(field.value.size())});
  text_.append(field.name).append(field.value);
  size_ += size;
  ++inserted_;
  Look(kStaticTable.size() + 1, field);
}

void HpackDecoder::EvictTo(size_t bytes) {
  for (; size_ > bytes; entries_.pop_front())
    size_ -= entries_.front().name_bytes + entries_.front().value_bytes + kEntryOverheadBytes;
}

void HpackDecoder::DropEvictedText() {
  const size_t evicted =
      entries_.empty() ? text_.size() : entries_.front().position - text_position_;
  text_.erase(0, evicted);
  text_position_ += evicted;
}

void HpackDecoder::EndBlock() {
  in_block_ = false;
  if (name_buffer_.size() > kKeptBufferBytes) std::string().swap(name_buffer_);
  if (value_buffer_.size() > kKeptBufferBytes) std::string().swap(value_buffer_);
}

}  // namespace pintle::net
