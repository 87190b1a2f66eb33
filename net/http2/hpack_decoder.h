// HpackDecoder: reads the fields of one connection's header blocks, without allocating for a field.
// Private to net/. It accepts what nghttp2 accepts, which the tests check.
//
// Limits: a table of 4096 bytes, and 64 KiB for an encoded name or value. Source: RFC 7541.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/ring.h"

namespace pintle::net {

class HpackDecoder {
 public:
  static constexpr size_t kTableBytes = 4096;  // RFC 9113 §6.5.2

  static constexpr size_t kStaticEntries = 61;

  // Valid until the next call.
  struct Field {
    std::string_view name;
    std::string_view value;
    uint64_t id = 0;  // equal IDs mean equal fields; 0: it has none
  };

  // kIncomplete: `bytes` is empty, or holds only the start of a field. After kError the connection
  // must end.
  enum class Result { kField, kIncomplete, kError };
  Result Next(std::string_view& bytes, Field& field);
  // The ID of the field that is just this byte, or 0. Whoever knows that ID may Skip the field.
  uint64_t PeekId(char first) const {
    const size_t index = static_cast<uint8_t>(first) ^ 0x80U;
    if (index <= kStaticEntries) return index;
    const size_t age = index - kStaticEntries - 1;
    return index < 0x7f && age < entries_.size() ? kStaticEntries + inserted_ - age : 0;
  }
  void Skip(std::string_view& bytes) {
    in_block_ = true;
    bytes.remove_prefix(1);
  }
  void EndBlock();

  // Whether a block may add to the table, or change its size (§6).
  static bool ChangesTable(std::string_view block);

 private:
  struct Entry {
    uint64_t position = 0;  // of its name and value, counted over all text that was ever added
    uint32_t name_bytes = 0;
    uint32_t value_bytes = 0;
  };

  // Some clients keep :path out of the table, and send the same bytes with every request.
  struct LastPath {
    std::string encoded;
    std::string value;
    uint64_t id = uint64_t{1} << 63;  // apart from those of the table
  };

  Result TakeLiteral(std::string_view& bytes, Field& field);
  bool Look(uint64_t index, Field& field) const;
  void Insert(Field& field);
  void EvictTo(size_t bytes);
  void DropEvictedText();

  base::Ring<Entry> entries_;  // oldest first
  uint64_t inserted_ = 0;
  size_t size_ = 0;  // §4.1
  size_t max_size_ = kTableBytes;
  std::string text_;
  uint64_t text_position_ = 0;  // of its first byte
  bool in_block_ = false;       // a field has been read
  std::string name_buffer_;     // for Huffman-coded text
  std::string value_buffer_;
  LastPath last_path_;
};

}  // namespace pintle::net
