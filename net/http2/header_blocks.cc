#include "net/http2/header_blocks.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <bit>

#include "absl/container/inlined_vector.h"
#include "absl/strings/ascii.h"
#include "base/check.h"
#include "net/http2/frames.h"

namespace pintle::net {
namespace {

constexpr size_t kMostKnown = 4;  // blocks; a client has a head for each method that it uses
constexpr size_t kMostKnownBytes = 1024;  // of one
constexpr size_t kMaxCachedFields = 32;
constexpr size_t kMaxCachedHeadBytes = 4096;  // of one, decoded

// Takes the place of the oldest.
template <typename Known>
void ReplaceOldest(std::vector<Known>& all, size_t& next, Known known) {
  if (all.size() < kMostKnown) return all.push_back(std::move(known));
  all[next] = std::move(known);
  next = (next + 1) % kMostKnown;
}

uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
}

}  // namespace

void Http2HeaderReader::Known::Add(const Field& field) {
  is_discarded_ = is_discarded_ || fields_.size() == kMaxCachedFields ||
                  text_.size() + field.name.size() + field.value.size() > kMaxCachedHeadBytes;
  if (is_discarded_) return;
  if (fields_.empty()) {
    fields_.reserve(kMaxCachedFields / 4);
    text_.reserve(256);
  }
  fields_.push_back({field.id, static_cast<uint16_t>(text_.size()),
                     static_cast<uint16_t>(field.name.size()),
                     static_cast<uint16_t>(field.value.size())});
  text_.append(field.name).append(field.value);
}

Http2HeaderReader::Field Http2HeaderReader::Known::At(size_t index) const {
  const Place& place = fields_[index];
  const char* const name = text_.data() + place.offset;
  if (place.varies) return {{name, place.name_bytes}, varied_value()};
  return {{name, place.name_bytes}, {name + place.name_bytes, place.value_bytes}, place.id};
}

// Only letters and digits, which need no validation by the head.
bool Http2HeaderReader::Known::Vary(std::string_view value) {
  if (value.empty() || value.size() > varied_.size()) return false;
  if (!std::ranges::all_of(value, [](unsigned char c) { return absl::ascii_isalnum(c); }))
    return false;
  varied_bytes_ = value.copy(varied_.data(), value.size());
  return true;
}

inline bool Http2HeaderReader::Known::Matches(size_t index, const Field& field) {
  if (index >= fields_.size()) return false;
  Place& place = fields_[index];
  if (field.id != 0 && field.id == place.id) return true;
  const Field own = At(index);
  if (own.name != field.name) return false;
  if (place.varies) return Vary(field.value);
  if (own.value != field.value) return false;
  place.id = field.id;
  return true;
}

bool Http2HeaderReader::Known::Finish(std::shared_ptr<const Http2Head> head) {
  if (is_discarded_ || head->memory_bytes() > kMaxCachedHeadBytes) return false;
  head_ = std::move(head);
  const std::string_view varying = head_->varying_field();
  for (size_t i = 0; i < fields_.size() && !varying.empty(); ++i) {
    if (At(i).name != varying) continue;
    if (Vary(At(i).value)) {
      fields_[i].varies = true;
      fields_[i].id = 0;
    }
    break;
  }
  return true;
}

inline bool Http2HeaderReader::AllHave(unsigned candidates, size_t index, uint64_t id) const {
  if (id == 0 || candidates == 0) return false;
  for (; candidates != 0; candidates &= candidates - 1) {
    if (!known_[static_cast<size_t>(std::countr_zero(candidates))].Has(index, id)) return false;
  }
  return true;
}

std::shared_ptr<const Http2Head> Http2HeaderReader::Read(std::string_view block, MakeHead make) {
  varied_value_ = {};
  unsigned candidates = (1U << known_.size()) - 1;  // bit i: known_[i] has matched so far
  const auto first = [this](unsigned set) {
    return set == 0 ? nullptr : &known_[static_cast<size_t>(std::countr_zero(set))];
  };
  size_t count = 0;
  Field field;
  for (; !block.empty(); ++count) {
    if (AllHave(candidates, count, decoder_.PeekId(block.front()))) {
      decoder_.Skip(block);
      continue;
    }
    const HpackDecoder::Result result = decoder_.Next(block, field);
    if (result == HpackDecoder::Result::kIncomplete && block.empty()) break;
    if (result != HpackDecoder::Result::kField) return nullptr;
    unsigned matching = 0;
    for (unsigned left = candidates; left != 0; left &= left - 1) {
      if (first(left)->Matches(count, field)) matching |= left & -left;
    }
    if (matching == 0) return ReadNew(first(candidates), count, &field, block, make);
    candidates = matching;
  }
  for (unsigned left = candidates; left != 0; left &= left - 1) {
    const Known& known = *first(left);
    if (known.size() != count) continue;
    decoder_.EndBlock();
    varied_value_ = known.varied_value();
    return known.head();
  }
  return ReadNew(first(candidates), count, nullptr, {}, make);
}

std::shared_ptr<const Http2Head> Http2HeaderReader::ReadNew(const Known* like, size_t count,
                                                            const Field* next,
                                                            std::string_view rest, MakeHead make) {
  const std::shared_ptr<Http2Head> head = make();
  Known known;
  const auto add = [&](const Field& field) {
    head->Add(field.name, field.value);
    head->may_recur() ? known.Add(field) : known.Discard();
  };
  for (size_t i = 0; i < count; ++i) add(like->At(i));
  if (next != nullptr) add(*next);
  Field field;
  HpackDecoder::Result result{};
  while ((result = decoder_.Next(rest, field)) == HpackDecoder::Result::kField) add(field);
  if (result == HpackDecoder::Result::kError || !rest.empty()) return nullptr;
  decoder_.EndBlock();
  if (known.Finish(head)) Remember(std::move(known));
  return head;
}

void Http2HeaderReader::Remember(Known known) {
  ReplaceOldest(known_, next_, std::move(known));
  cached_bytes_ = 0;
  for (const Known& each : known_) cached_bytes_ += each.memory_bytes();
}

bool Http2HeaderReader::ReadPart(std::string_view part, bool last, Http2Head& head) {
  varied_value_ = {};
  std::string joined = std::exchange(partial_, {});
  if (!joined.empty()) part = joined.append(part);
  Field field;
  HpackDecoder::Result result{};
  while ((result = decoder_.Next(part, field)) == HpackDecoder::Result::kField)
    head.Add(field.name, field.value);
  if (result == HpackDecoder::Result::kError || (last && !part.empty())) return false;
  partial_ = part;
  if (last) decoder_.EndBlock();
  return true;
}

Http2HeaderWriter::Http2HeaderWriter() {
  PINTLE_CHECK(nghttp2_hd_deflate_new(&deflater_, HpackDecoder::kTableBytes) == 0, "out of memory");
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

// The last fields of a response differ from the one before, and would keep its block from being
// reused. So they bypass the table (RFC 7541 §6.2.2), with their names from the static one.
std::string_view Http2HeaderWriter::Write(std::span<const Http2Field> fields) {
  const auto static_index = [](const Http2Field& field) {
    constexpr size_t kMaxOneByteLength = 126;
    if (field.second.size() > kMaxOneByteLength) return 0;
    return field.first == "date" ? 33 : field.first == "content-length" ? 28 : 0;
  };
  size_t steady = fields.size();
  while (steady > 1 && static_index(fields[steady - 1]) != 0) --steady;
  const std::string_view block = WriteSteady(fields.first(steady));
  if (steady == fields.size()) return block;
  if (block.data() != block_.data()) block_ = block;
  for (const Http2Field& field : fields.subspan(steady)) {
    constexpr char kPrefixLimit = 15;
    block_ += {kPrefixLimit, static_cast<char>(static_index(field) - kPrefixLimit),
               static_cast<char>(field.second.size())};
    block_ += field.second;
  }
  return block_;
}

std::string_view Http2HeaderWriter::WriteSteady(std::span<const Http2Field> fields) {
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
  if (HpackDecoder::ChangesTable(block)) {
    known_.clear();
    next_ = 0;
  } else if (fields_.size() <= kMostKnownBytes) {
    ReplaceOldest(known_, next_, {fields_, std::string(block)});
  }
  return block;
}

std::string_view Http2HeaderWriter::WriteConstant(std::span<const Http2Field> fields) {
  for (const Known& known : known_) {
    if (known.constant == fields.data()) return known.block;
  }
  const std::string_view block = WriteSteady(fields);
  for (Known& known : known_) {
    if (known.fields == fields_) known.constant = fields.data();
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
