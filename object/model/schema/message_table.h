// MessageTable: a Definition as its protobuf message, for finding a field by its name in a few
// instructions.
//
// The first and the last eight bytes of a name and its length tell the fields of every kind apart;
// a multiplier is looked for, once, with which they all have a slot of their own. Names are looked
// up in a text that goes on for sixteen bytes or more (json_scan.h). Made by Schema::Parse, owned
// by the definition, immutable. Threads: any.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "object/model/schema/schema.h"

namespace pintle::model {

// Number and wire type, as they stand before a value.
struct WireTag {
  uint32_t bytes = 0;  // the first in the lowest byte
  uint32_t size = 0;   // 0: none
};

class MessageTable {
 public:
  static constexpr size_t kWord = sizeof(uint64_t);

  struct Entry;

  // The field that came next, in whatever object it was. May be wrong, may be null.
  class Follower {
   public:
    Follower() = default;
    Follower(const Follower& /*of a table that is being made*/) {}
    const Entry* get() const { return entry_.load(std::memory_order_relaxed); }
    void set(const Entry* entry) { entry_.store(entry, std::memory_order_relaxed); }

   private:
    std::atomic<const Entry*> entry_ = nullptr;
  };

  struct Entry {
    uint64_t head = 0, tail = 0;  // of the name
    std::string_view name{};
    FieldKind kind = FieldKind::kString;
    FieldShape shape = FieldShape::kSingle;
    WireTag tag{};
    WireTag map_value{};
    // Of the messages around it that JSON does not show, outermost first.
    std::array<WireTag, 2> embedded{};
    const MessageTable* message = nullptr;  // kObject
    // The name as it stands in compact JSON up to its value, `name":`, in two words and what of
    // them counts; of a long name only the beginning.
    std::array<uint64_t, 2> begins{}, counts{};
    mutable Follower follower{};

    // Whether `at`, behind a quotation mark, is this field. Then its value is NameBytes() further.
    bool StandsAt(const char* at) const {
      const bool begins_so = ((Load(at) ^ begins[0]) & counts[0]) == 0 &&
                             ((Load(at + kWord) ^ begins[1]) & counts[1]) == 0;
      return begins_so && (NameBytes() <= 2 * kWord || IsLongNameAt(at));
    }
    size_t NameBytes() const { return name.size() + 2; }

   private:
    bool IsLongNameAt(const char* at) const {
      return std::memcmp(at, name.data(), name.size()) == 0 && at[name.size()] == '"' &&
             at[name.size() + 1] == ':';
    }
  };

  // Gives each definition its table.
  static void Make(std::span<const std::unique_ptr<Definition>> definitions);

  // Null: there is no such field, or protobuf has none.
  const Entry* Find(const char* name, size_t size) const {
    const auto [head, tail] = Ends(name, size);
    const Entry& found = entries_[slots_[SlotOf(head, tail, size)]];
    if (found.head != head || found.tail != tail || found.name.size() != size) return nullptr;
    if (size > 2 * kWord && std::memcmp(name, found.name.data(), size) != 0) return nullptr;
    return &found;
  }

  // What the first field of an object follows.
  const Entry& start() const { return entries_[0]; }

  // A guess: whether the message has 128 bytes or more.
  bool is_large() const { return is_large_; }
  // Definition::either
  bool is_either() const { return is_either_; }

 private:
  struct NameEnds {
    uint64_t head, tail;
  };

  static uint64_t Load(const char* at) {
    uint64_t word;
    std::memcpy(&word, at, sizeof word);
    return word;
  }
  // Of a short name both are the whole.
  static NameEnds Ends(const char* name, size_t size) {
    static_assert(std::endian::native == std::endian::little);
    constexpr uint64_t kAll = ~uint64_t{0};
    const uint64_t mask = size >= kWord ? kAll : ~(kAll << (8 * size));
    return {Load(name) & mask, Load(name + std::max(size, kWord) - kWord) & mask};
  }
  size_t SlotOf(uint64_t head, uint64_t tail, size_t size) const {
    return (((head ^ std::rotl(tail, 27)) + size) * multiplier_) >> shift_;
  }

  void AddFields(const Definition& definition);
  void FindMultiplier();
  bool FillSlots();

  // The first is what an empty slot finds: no name has such ends.
  std::vector<Entry> entries_ = {Entry{1, 0, " "}};
  std::vector<uint8_t> slots_;
  uint64_t multiplier_ = 1;
  int shift_ = 0;
  bool is_large_ = false;
  bool is_either_ = false;
};

}  // namespace pintle::model
