// A segment's key list: a second copy of its records without their values, so that an unreadable
// block costs only the values in it (docs/formats/segments.md). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/record/gap.h"
#include "server/storage/store/segment.h"

namespace pintle::server::storage {

inline constexpr size_t kKeyListTrailerBytes = 16;

class KeyListBuilder {
 public:
  void Add(kv::Revision revision, std::string_view record);
  // With the trailer. Valid as long as the builder.
  std::string_view Finish(const SegmentInfo& info);

 private:
  void Grow(size_t bytes);

  // No std::string, which would fill what it grows by: every put pays for this class.
  std::unique_ptr<char[]> bytes_;
  size_t size_ = 0;
  size_t capacity_ = 0;
  std::string last_key_;  // only grows
  size_t last_key_size_ = 0;
};

// The size of the list that ends with this trailer, including it. Any number if there is none.
uint64_t KeyListBytes(std::string_view trailer);
bool IsKeyListIntact(std::string_view list, const SegmentInfo& info);
// Of an intact list. nullopt: it does not describe all of the segment's records.
std::optional<std::vector<kv::RecordOutline>> ParseKeyList(std::string_view list,
                                                           const SegmentInfo& info);

}  // namespace pintle::server::storage
