#include "object/model/codec/transcoder.h"

#include <array>
#include <cstdint>
#include <cstring>
#include <tuple>

#include "object/model/codec/decode.h"
#include "object/model/codec/wire_text.h"
#include "object/model/document/json_scan.h"
#include "object/model/schema/message_table.h"

namespace pintle::model {
namespace {

using Entry = MessageTable::Entry;

constexpr WireTag kMapKey = {.bytes = 0x0a, .size = 1};

// A length that is known only behind what it is of.
class OpenLength {
 public:
  OpenLength() = default;
  OpenLength(char*& out, uint32_t size) : at_(out), size_(size) { out += size; }

  // `out` is behind the content. Returns what is behind it then.
  char* Close(char* out) const {
    const auto length = static_cast<uint64_t>(out - at_ - size_);
    if (length > 0x7f || size_ > 1) [[unlikely]]
      return CloseLong(out, length);
    *at_ = static_cast<char>(length);
    return out;
  }

 private:
  char* CloseLong(char* out, uint64_t length) const {
    const uint32_t needed = VarintBytes(length);
    if (needed != size_) {
      std::memmove(at_ + needed, at_ + size_, length);
      out += static_cast<int>(needed) - static_cast<int>(size_);
    }
    PutVarint(at_, length);
    return out;
  }

  char* at_ = nullptr;
  uint32_t size_ = 0;
};

constexpr WirePlace kBroken = {nullptr, nullptr};

char* PutTag(char* out, WireTag tag) {
  std::memcpy(out, &tag.bytes, sizeof tag.bytes);
  return out + tag.size;
}

// The messages, not shown by JSON, that fields of one struct in Go stand in. One after the other
// such fields share them; in pieces they are read as one.
class EmbeddedMessages {
 public:
  using Tags = decltype(Entry::embedded);

  char* Enter(const Tags& tags, char* out) {
    size_t same = 0;
    while (same < depth_ && tags[same].bytes == open_[same].tag.bytes) ++same;
    out = LeaveTo(same, out);
    for (; depth_ < tags.size() && tags[depth_].size != 0; ++depth_) {
      out = PutTag(out, tags[depth_]);
      open_[depth_].tag = tags[depth_];
      open_[depth_].length = OpenLength(out, 1);
    }
    return out;
  }
  char* LeaveTo(size_t depth, char* out) {
    while (depth_ > depth) out = open_[--depth_].length.Close(out);
    return out;
  }

 private:
  struct Open {
    WireTag tag;
    OpenLength length;
  };
  std::array<Open, std::tuple_size_v<Tags>> open_;
  size_t depth_ = 0;
};

class Pass {
 public:
  explicit Pass(const char* end) : end_(end) {}

  // `at.in` is at the opening brace, and then behind the closing one.
  WirePlace Object(const MessageTable& table, WirePlace at, int depth) const;

 private:
  WirePlace Field(const Entry& entry, WirePlace at, int depth) const;
  WirePlace List(const Entry& entry, WirePlace at, int depth) const;
  WirePlace Map(const Entry& entry, WirePlace at, int depth) const;
  WirePlace Value(const Entry& entry, WireTag tag, WirePlace at, int depth) const;
  WirePlace Message(const Entry& entry, WireTag tag, WirePlace at, int depth) const;
  WirePlace Either(const Entry& entry, WireTag tag, WirePlace at, int depth) const;
  WirePlace Strings(WireTag tag, WirePlace at) const;
  WirePlace Raw(WireTag tag, WirePlace at) const;
  WirePlace Skip(WirePlace at) const { return {SkipJsonValue(at.in, end_), at.out}; }

  const char* const end_;
};

WirePlace PutText(WireTag tag, WirePlace at) {
  at.out = PutTag(at.out, tag);
  const OpenLength length(at.out, 1);
  at = CopyText({at.in + 1, at.out});
  return at.in == nullptr ? at : WirePlace{at.in, length.Close(at.out)};
}

WirePlace PutBytes(WireTag tag, WirePlace at) {
  at.out = PutTag(at.out, tag);
  const OpenLength length(at.out, 1);
  char* const begin = at.out;
  at = CopyText({at.in + 1, at.out});
  if (at.in == nullptr) return at;
  return {at.in, length.Close(DecodeBase64(begin, at.out))};
}

bool BeginsNumber(char c) { return c == '-' || (c >= '0' && c <= '9'); }

// What is one value in JSON and a message in protobuf.
WirePlace PutSpecial(FieldKind kind, WireTag tag, WirePlace at, const char* end) {
  at.out = PutTag(at.out, tag);
  const OpenLength length(at.out, 1);
  if (kind == FieldKind::kQuantity) {
    at = PutQuantity(at, end);
  } else if (kind == FieldKind::kIntOrString) {
    at = PutIntOrString(at, end);
  } else {
    at = PutTime(at);
  }
  return at.in == nullptr ? at : WirePlace{at.in, length.Close(at.out)};
}

WirePlace Pass::Value(const Entry& entry, WireTag tag, WirePlace at, int depth) const {
  const char first = *at.in;
  const bool is_text = first == '"';
  switch (entry.kind) {
    case FieldKind::kString:
      return is_text ? PutText(tag, at) : Skip(at);
    case FieldKind::kStrings:
      return first == '[' ? Strings(tag, at) : Skip(at);
    case FieldKind::kObject:
      if (entry.message->is_either()) return Either(entry, tag, at, depth);
      return first == '{' ? Message(entry, tag, at, depth) : Skip(at);
    case FieldKind::kInteger:
      return BeginsNumber(first) ? PutInteger({at.in, PutTag(at.out, tag)}, end_) : Skip(at);
    case FieldKind::kNumber:
      return BeginsNumber(first) ? PutDouble({at.in, PutTag(at.out, tag)}, end_) : Skip(at);
    case FieldKind::kBoolean:
      if (first != 't' && first != 'f') return Skip(at);
      at.out = PutTag(at.out, tag);
      *at.out++ = first == 't' ? 1 : 0;
      return Skip(at);
    case FieldKind::kQuantity:
    case FieldKind::kIntOrString:
      return is_text || BeginsNumber(first) ? PutSpecial(entry.kind, tag, at, end_) : Skip(at);
    case FieldKind::kTime:
    case FieldKind::kMicroTime:
      return is_text ? PutSpecial(entry.kind, tag, at, end_) : Skip(at);
    case FieldKind::kBytes:
      return is_text ? PutBytes(tag, at) : Skip(at);
    case FieldKind::kRaw:
      return Raw(tag, at);
  }
  return kBroken;
}

WirePlace Pass::Message(const Entry& entry, WireTag tag, WirePlace at, int depth) const {
  at.out = PutTag(at.out, tag);
  const OpenLength length(at.out, entry.message->is_large() ? 2 : 1);
  at = Object(*entry.message, at, depth + 1);
  if (at.in == nullptr) return at;
  return {at.in, length.Close(at.out)};
}

// The field that has the value's type stands for the whole.
WirePlace Pass::Either(const Entry& entry, WireTag tag, WirePlace at, int depth) const {
  constexpr char kNames[] = "object  array   boolean         ";  // eight bytes each, and some more
  const char first = *at.in;
  const Entry* const chosen = first == '{'   ? entry.message->Find(kNames, 6)
                              : first == '[' ? entry.message->Find(kNames + 8, 5)
                                             : entry.message->Find(kNames + 16, 7);
  if (chosen == nullptr || depth > kMaxJsonDepth) return Skip(at);
  at.out = PutTag(at.out, tag);
  const OpenLength length(at.out, 2);
  at = Field(*chosen, at, depth + 1);
  return at.in == nullptr ? at : WirePlace{at.in, length.Close(at.out)};
}

// A message {1: each of them}.
WirePlace Pass::Strings(WireTag tag, WirePlace at) const {
  Entry items;
  items.kind = FieldKind::kString;
  items.tag = {.bytes = 0x0a, .size = 1};
  at.out = PutTag(at.out, tag);
  const OpenLength length(at.out, 1);
  at = List(items, at, 0);
  return at.in == nullptr ? at : WirePlace{at.in, length.Close(at.out)};
}

// RawExtension{1: raw} and FieldsV1{1: Raw}.
WirePlace Pass::Raw(WireTag tag, WirePlace at) const {
  const char* const end = SkipJsonValue(at.in, end_);
  if (end == nullptr) return kBroken;
  const auto size = static_cast<size_t>(end - at.in);
  at.out = PutVarint(PutTag(at.out, tag), 1 + VarintBytes(size) + size);
  *at.out++ = 0x0a;
  at.out = PutVarint(at.out, size);
  std::memcpy(at.out, at.in, size);
  return {end, at.out + size};
}

WirePlace Pass::List(const Entry& entry, WirePlace at, int depth) const {
  if (*at.in != '[') return Skip(at);
  at.in = SkipJsonSpace(at.in + 1);
  if (*at.in == ']') return {at.in + 1, at.out};
  for (;;) {
    at = Value(entry, entry.tag, at, depth);
    if (at.in == nullptr) return at;
    at.in = SkipJsonSpace(at.in);
    if (*at.in == ']') return {at.in + 1, at.out};
    if (*at.in != ',') return kBroken;
    at.in = SkipJsonSpace(at.in + 1);
  }
}

// Each member is a message {1: key, 2: value}.
WirePlace Pass::Map(const Entry& entry, WirePlace at, int depth) const {
  if (*at.in != '{') return Skip(at);
  at.in = SkipJsonSpace(at.in + 1);
  if (*at.in == '}') return {at.in + 1, at.out};
  for (;;) {
    if (*at.in != '"') return kBroken;
    at.out = PutTag(at.out, entry.tag);
    const OpenLength length(at.out, 1);
    at = PutText(kMapKey, at);
    if (at.in == nullptr) return at;
    at.in = SkipJsonSpace(at.in);
    if (*at.in != ':') return kBroken;
    at.in = SkipJsonSpace(at.in + 1);
    at = Value(entry, entry.map_value, at, depth);
    if (at.in == nullptr) return at;
    at.out = length.Close(at.out);
    at.in = SkipJsonSpace(at.in);
    if (*at.in == '}') return {at.in + 1, at.out};
    if (*at.in != ',') return kBroken;
    at.in = SkipJsonSpace(at.in + 1);
  }
}

// From a name to behind its colon. `entry` is null for what the table does not have.
const char* FindField(const MessageTable& table, const char* name, const Entry*& entry) {
  const char* const end = FindJsonStringEnd(name);
  entry = table.Find(name, static_cast<size_t>(end - name));
  const char* const colon = SkipJsonSpace(end + 1);
  return *colon == ':' ? colon + 1 : nullptr;
}

WirePlace Pass::Field(const Entry& entry, WirePlace at, int depth) const {
  if (entry.shape == FieldShape::kSingle) return Value(entry, entry.tag, at, depth);
  return entry.shape == FieldShape::kList ? List(entry, at, depth) : Map(entry, at, depth);
}

WirePlace Pass::Object(const MessageTable& table, WirePlace at, int depth) const {
  if (depth > kMaxJsonDepth) return kBroken;
  EmbeddedMessages embedded;
  const Entry* before = &table.start();
  at.in = SkipJsonSpace(at.in + 1);
  if (*at.in == '}') return {at.in + 1, at.out};
  for (;;) {
    if (*at.in != '"') return kBroken;
    const Entry* entry = before->follower.get();
    if (entry != nullptr && entry->StandsAt(at.in + 1)) {
      at.in += 1 + entry->NameBytes();
    } else {
      at.in = FindField(table, at.in + 1, entry);
      if (at.in == nullptr) return at;
      if (entry != nullptr) before->follower.set(entry);
    }
    at.in = SkipJsonSpace(at.in);
    if (entry == nullptr || *at.in == 'n') {
      at = Skip(at);
    } else {
      before = entry;
      at.out = embedded.Enter(entry->embedded, at.out);
      at = Field(*entry, at, depth);
    }
    if (at.in == nullptr) return at;
    at.in = SkipJsonSpace(at.in);
    if (*at.in == '}') return {at.in + 1, embedded.LeaveTo(0, at.out)};
    if (*at.in != ',') return kBroken;
    at.in = SkipJsonSpace(at.in + 1);
  }
}

}  // namespace

std::optional<std::string_view> Transcoder::Message(const Definition& definition,
                                                    std::string& json) {
  // "-1," in a list of IntOrString takes eighteen bytes; whatever else there is takes less.
  constexpr size_t kMostGrowth = 6;
  constexpr size_t kSlack = 64;
  constexpr size_t kKeptBytes = size_t{1} << 20;
  const size_t needed = kMostGrowth * json.size() + kSlack;
  if (needed > capacity_ || (capacity_ > kKeptBytes && needed <= kKeptBytes)) {
    buffer_.reset(new char[needed]);
    capacity_ = needed;
  }
  const PaddedJson text(json);
  const char* const begin = SkipJsonSpace(text.begin());
  if (*begin != '{') return std::nullopt;
  const WirePlace end = Pass(text.end()).Object(*definition.message, {begin, buffer_.get()}, 0);
  if (end.in == nullptr || SkipJsonSpace(end.in) != text.end()) return std::nullopt;
  return std::string_view(buffer_.get(), static_cast<size_t>(end.out - buffer_.get()));
}

}  // namespace pintle::model
