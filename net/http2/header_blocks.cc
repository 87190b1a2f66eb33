#include "net/http2/header_blocks.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "net/http2/frames.h"

namespace pintle::net {
namespace {

constexpr size_t kTableBytes = 4096;  // RFC 7541 §4.2, RFC 9113 §6.5.2
constexpr size_t kMostKnown = 4;      // blocks; a client has a head for each method that it uses
constexpr size_t kMostKnownBytes = 1024;      // of one
constexpr size_t kMaxCachedHeadBytes = 4096;  // of one, decoded

// A number at the front (RFC 7541 §5.1), `mask` of whose first byte is its own.
size_t TakeNumber(std::string_view& block, uint8_t mask) {
  size_t value = 0;
  int shift = 0;
  bool more = true;
  for (bool first = true; more && !block.empty(); first = false) {
    const auto byte = static_cast<uint8_t>(block.front());
    block.remove_prefix(1);
    if (first) {
      value = byte & mask;
      more = value == mask;
    } else {
      value += size_t{byte & 0x7fU} << std::min(shift, 32);
      shift += 7;
      more = byte >= 0x80;
    }
  }
  return value;
}

void SkipText(std::string_view& block) {
  const size_t bytes = TakeNumber(block, 0x7f);
  block.remove_prefix(std::min(bytes, block.size()));
}

// Whether a block adds to the table, or changes its size (RFC 7541 §6). It has been read, or
// written, without an error.
bool ChangesTable(std::string_view block) {
  while (!block.empty()) {
    const auto first = static_cast<uint8_t>(block.front());
    if (first >= 0x80) {
      TakeNumber(block, 0x7f);
    } else if (first >= 0x20) {
      return true;
    } else {
      if (TakeNumber(block, 0x0f) == 0) SkipText(block);
      SkipText(block);
    }
  }
  return false;
}

// Takes the place of the oldest.
template <typename Known>
void Remember(std::vector<Known>& all, size_t& next, Known known) {
  if (all.size() < kMostKnown) return all.push_back(std::move(known));
  all[next] = std::move(known);
  next = (next + 1) % kMostKnown;
}

uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
}

std::string_view Text(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

}  // namespace

Http2HeaderReader::Http2HeaderReader() {
  PINTLE_CHECK(nghttp2_hd_inflate_new(&inflater_) == 0, "out of memory");
}

Http2HeaderReader::~Http2HeaderReader() { nghttp2_hd_inflate_del(inflater_); }

std::shared_ptr<const Http2Head> Http2HeaderReader::Read(std::string_view block, MakeHead make) {
  for (const Known& known : known_) {
    if (known.block == block) return known.head;
  }
  std::shared_ptr<Http2Head> head = make();
  if (!ReadPart(block, /*last=*/true, *head)) return nullptr;
  if (ChangesTable(block)) {
    known_.clear();
    next_ = 0;
  } else if (block.size() <= kMostKnownBytes && head->memory_bytes() <= kMaxCachedHeadBytes) {
    Remember(known_, next_, {std::string(block), head});
  }
  return head;
}

size_t Http2HeaderReader::cached_bytes() const {
  size_t bytes = 0;
  for (const Known& known : known_) bytes += known.block.size() + known.head->memory_bytes();
  return bytes;
}

bool Http2HeaderReader::ReadPart(std::string_view part, bool last, Http2Head& head) {
  if (!last) known_.clear();  // what a block in parts does to the table is not looked at
  while (true) {
    nghttp2_nv field;
    int flags = 0;
    const ssize_t used =
        nghttp2_hd_inflate_hd2(inflater_, &field, &flags, Bytes(part), part.size(), last ? 1 : 0);
    if (used < 0) return false;
    part.remove_prefix(static_cast<size_t>(used));
    if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
      head.Add(Text(field.name, field.namelen), Text(field.value, field.valuelen));
    } else if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) {
      nghttp2_hd_inflate_end_headers(inflater_);
      return true;
    } else if (part.empty()) {
      return !last;
    }
  }
}

Http2HeaderWriter::Http2HeaderWriter() {
  PINTLE_CHECK(nghttp2_hd_deflate_new(&deflater_, kTableBytes) == 0, "out of memory");
}

Http2HeaderWriter::~Http2HeaderWriter() { nghttp2_hd_deflate_del(deflater_); }

void Http2HeaderWriter::LimitTable(uint32_t bytes) {
  nghttp2_hd_deflate_change_table_size(deflater_, bytes);
  known_.clear();
}

void Http2HeaderWriter::ReleaseLargeBuffers() {
  if (fields_.capacity() > kMaxCachedHeadBytes) std::string().swap(fields_);
  if (block_.capacity() > kMaxCachedHeadBytes) std::string().swap(block_);
}

std::string_view Http2HeaderWriter::Write(std::span<const Http2Field> fields) {
  fields_.clear();
  for (const auto& [name, value] : fields) {
    AppendHttp2Number(fields_, static_cast<uint32_t>(name.size()));
    AppendHttp2Number(fields_, static_cast<uint32_t>(value.size()));
    fields_.append(name).append(value);
  }
  for (const Known& known : known_) {
    if (known.fields == fields_) return known.block;
  }
  const std::string_view block = Deflate(fields);
  if (ChangesTable(block)) {
    known_.clear();
    next_ = 0;
  } else if (fields_.size() <= kMostKnownBytes) {
    Remember(known_, next_, {fields_, std::string(block)});
  }
  return block;
}

std::string_view Http2HeaderWriter::Deflate(std::span<const Http2Field> fields) {
  absl::InlinedVector<nghttp2_nv, 8> pairs;
  for (const auto& [name, value] : fields) {
    pairs.push_back({Bytes(name), Bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  block_.resize(nghttp2_hd_deflate_bound(deflater_, pairs.data(), pairs.size()));
  const ssize_t size =
      nghttp2_hd_deflate_hd(deflater_, Bytes(block_), block_.size(), pairs.data(), pairs.size());
  PINTLE_CHECK(size >= 0, "out of memory");
  block_.resize(static_cast<size_t>(size));
  return block_;
}

}  // namespace pintle::net
