#include "server/storage/store/snappy_decoder.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include "base/byte_codec.h"

namespace pintle::server::storage {
namespace {

constexpr size_t kSnappyChunkBytes = 16;
constexpr size_t kMaxShortElementBytes = 64;  // the longest copy
constexpr size_t kMaxSnappyExpansion = 22;    // such a copy takes three bytes
constexpr size_t kMaxLiteralInTag = 60;

// What an element's first byte says.
struct SnappyTag {
  uint8_t length = 0;
  uint8_t extra_bytes = 0;     // that follow: a copy's distance, or a long literal's length
  uint16_t distance_high = 0;  // the bits that the tag holds
  uint16_t distance_mask = 0;  // of the next two bytes; 0 unless they complete a distance
  uint16_t min_distance = 0;   // below it, DecodeShortElements cannot handle the element
};

constexpr SnappyTag SnappyTagOf(unsigned tag) {
  const auto length = static_cast<uint8_t>((tag >> 2) + 1);
  const auto short_length = static_cast<uint8_t>(((tag >> 2) & 7) + 4);
  switch (tag & 3) {
    case 0:
      if (length <= kMaxLiteralInTag) return {length, 0, 0, 0, 0};
      return {0, static_cast<uint8_t>(length - kMaxLiteralInTag), 0, 0, 1};
    case 1:
      return {short_length, 1, static_cast<uint16_t>((tag >> 5) << 8), 0xff, short_length};
    case 2:
      return {length, 2, 0, 0xffff, length};
    default:
      return {length, 4, 0, 0, 1};
  }
}

constexpr std::array<SnappyTag, 256> kSnappyTags = [] {
  std::array<SnappyTag, 256> tags{};
  for (unsigned tag = 0; tag < tags.size(); ++tag) tags[tag] = SnappyTagOf(tag);
  return tags;
}();

// The two may overlap.
void MoveChunk(char* to, const char* from) {
  std::array<char, kSnappyChunkBytes> chunk;  // NOLINT(*-member-init): written before it is read
  std::memcpy(chunk.data(), from, chunk.size());
  std::memcpy(to, chunk.data(), chunk.size());
}

}  // namespace

bool SnappyDecoder::Start(std::string_view compressed) {
  base::ByteReader reader(compressed);
  uint64_t size = 0;
  size_ = produced_ = 0;
  if (!reader.TakeVarint(size) || size > compressed.size() * kMaxSnappyExpansion) return false;
  input_ = reader.rest();
  size_ = size;
  if (capacity_ < size_ + kMaxShortElementBytes) {
    capacity_ = size_ + kMaxShortElementBytes;
    buffer_ = std::make_unique_for_overwrite<char[]>(capacity_);
  }
  return true;
}

bool SnappyDecoder::DecodeUpTo(size_t bytes) {
  bytes = std::min(bytes, size_);
  while (produced_ < bytes) {
    DecodeShortElements(bytes);
    if (produced_ < bytes && !DecodeElement()) return false;
  }
  return produced_ < size_ || (produced_ == size_ && input_.empty());
}

// Literals and copies take the same path, in whole chunks. The surplus is overwritten by the next
// element, or lands in the buffer's spare bytes.
void SnappyDecoder::DecodeShortElements(size_t bytes) {
  if (input_.size() <= kMaxShortElementBytes) return;
  const char* in = input_.data();
  const char* const in_limit = in + input_.size() - kMaxShortElementBytes;
  char* const begin = buffer_.get();
  char* out = begin + produced_;
  while (in < in_limit && out < begin + bytes) {
    const size_t first = static_cast<uint8_t>(*in);
    const SnappyTag& tag = kSnappyTags[first];
    uint16_t next = 0;
    std::memcpy(&next, in + 1, sizeof next);
    const size_t distance = (next & tag.distance_mask) | tag.distance_high;
    if (distance < tag.min_distance || distance > static_cast<size_t>(out - begin)) break;
    // Not from the table: the next element would wait for that load.
    const size_t kind = first & 3;
    const char* const from = kind == 0 ? in + 1 : out - distance;
    in += kind == 0 ? 2 + (first >> 2) : 1 + kind;
    const size_t length = tag.length;
    MoveChunk(out, from);
    if (length > kSnappyChunkBytes) {
#pragma GCC unroll 3
      for (size_t at = kSnappyChunkBytes; at < kMaxShortElementBytes; at += kSnappyChunkBytes)
        MoveChunk(out + at, from + at);
    }
    out += length;
  }
  input_.remove_prefix(static_cast<size_t>(in - input_.data()));
  produced_ = static_cast<size_t>(out - begin);
}

bool SnappyDecoder::DecodeElement() {
  if (input_.empty()) return false;
  const auto first = static_cast<uint8_t>(input_.front());
  const SnappyTag& tag = kSnappyTags[first];
  if (input_.size() <= tag.extra_bytes) return false;
  size_t extra = 0;
  for (size_t i = tag.extra_bytes; i > 0; --i) extra = extra << 8 | static_cast<uint8_t>(input_[i]);
  input_.remove_prefix(1 + tag.extra_bytes);
  const size_t length = tag.length != 0 ? tag.length : extra + 1;
  if (length > size_ - produced_) return false;
  char* const out = buffer_.get() + produced_;
  if ((first & 3) == 0) {
    if (length > input_.size()) return false;
    input_.remove_prefix(input_.copy(out, length));
  } else {
    const size_t distance = extra | tag.distance_high;
    if (distance == 0 || distance > produced_) return false;
    // A copy that overlaps its source repeats it, so each step can take twice as much.
    for (size_t done = 0; done < length;) {
      const size_t step = std::min(distance + done, length - done);
      std::memcpy(out + done, out - distance, step);
      done += step;
    }
  }
  produced_ += length;
  return true;
}

}  // namespace pintle::server::storage
