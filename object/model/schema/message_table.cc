#include "object/model/schema/message_table.h"

#include <string>

#include "base/check.h"

namespace pintle::model {
namespace {

constexpr uint32_t kVarintWire = 0;
constexpr uint32_t kFixed64Wire = 1;
constexpr uint32_t kBytesWire = 2;
constexpr size_t kManyFields = 12;  // from here on a message is usually large

uint32_t WireTypeOf(FieldKind kind) {
  if (kind == FieldKind::kInteger || kind == FieldKind::kBoolean) return kVarintWire;
  return kind == FieldKind::kNumber ? kFixed64Wire : kBytesWire;
}

WireTag MakeTag(uint32_t number, uint32_t wire_type) {
  WireTag tag;
  for (uint32_t rest = number << 3 | wire_type; rest != 0 || tag.size == 0; rest >>= 7) {
    const uint32_t more = rest > 0x7f ? 0x80 : 0;
    tag.bytes |= ((rest & 0x7f) | more) << (8 * tag.size++);
  }
  return tag;
}

}  // namespace

void MessageTable::AddFields(const Definition& definition) {
  size_t plain = 0;
  for (const Field& field : definition.fields) {
    if (field.number == FieldNumber{}) continue;
    std::string padded = field.name;
    padded.resize(std::max(padded.size(), kWord));
    const auto [head, tail] = Ends(padded.data(), field.name.size());
    Entry entry{head, tail, field.name, field.kind, field.shape};
    const std::string begin = (field.name + "\":").substr(0, 2 * kWord);
    std::memcpy(entry.begins.data(), begin.data(), begin.size());
    std::memset(entry.counts.data(), 0xff, begin.size());
    const size_t depth = field.number.depth();
    // A map's entry is a message, whatever its values are.
    const uint32_t wire_type =
        field.shape == FieldShape::kMap ? kBytesWire : WireTypeOf(field.kind);
    entry.tag = MakeTag(field.number.path[depth - 1], wire_type);
    entry.map_value = MakeTag(2, WireTypeOf(field.kind));
    for (size_t i = 0; i + 1 < depth; ++i)
      entry.embedded[i] = MakeTag(field.number.path[i], kBytesWire);
    if (field.definition != nullptr) entry.message = field.definition->message.get();
    plain += depth > 1 ? 0 : 1;
    entries_.push_back(entry);
  }
  is_large_ = plain >= kManyFields;
  is_either_ = definition.either;
}

bool MessageTable::FillSlots() {
  std::fill(slots_.begin(), slots_.end(), uint8_t{0});
  for (size_t i = 1; i < entries_.size(); ++i) {
    const Entry& entry = entries_[i];
    uint8_t& slot = slots_[SlotOf(entry.head, entry.tail, entry.name.size())];
    if (slot != 0) return false;
    slot = static_cast<uint8_t>(i);
  }
  return true;
}

void MessageTable::FindMultiplier() {
  constexpr int kTries = 200;
  constexpr int kMostBits = 14;
  PINTLE_CHECK(entries_.size() <= UINT8_MAX, "a definition has too many fields");
  const int least = std::bit_width(2 * entries_.size());
  multiplier_ = 0x9E3779B97F4A7C15;  // any odd number to begin with
  for (int bits = least; bits <= kMostBits; ++bits) {
    slots_.resize(size_t{1} << bits);
    shift_ = 64 - bits;
    for (int i = 0; i < kTries; ++i) {
      if (FillSlots()) return;
      multiplier_ = multiplier_ * 6364136223846793005 + 1442695040888963407;
      multiplier_ |= 1;
    }
  }
  PINTLE_CHECK(false, "two fields of a definition are too much alike");
}

void MessageTable::Make(std::span<const std::unique_ptr<Definition>> definitions) {
  std::vector<std::shared_ptr<MessageTable>> tables;
  for (const std::unique_ptr<Definition>& definition : definitions) {
    tables.push_back(std::make_shared<MessageTable>());
    definition->message = tables.back();
  }
  for (size_t i = 0; i < tables.size(); ++i) {
    tables[i]->AddFields(*definitions[i]);
    tables[i]->FindMultiplier();
  }
}

}  // namespace pintle::model
