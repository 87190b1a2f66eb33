// KeyParts: divides a prefix into ranges of keys. Plain keys do not depend on each other, so an
// undo plans one range at a time, and its memory for that does not grow with their number.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/archive/reader/change_source.h"
#include "server/undo/history/target.h"

namespace pintle::server::undo {

// Planning takes about 2 kB for a key, and each part reads the past again.
inline constexpr size_t kKeysPerPart = 25'000;

class KeyParts {
 public:
  // The parts have about `keys_per_part` of the keys that are added.
  KeyParts(const Target& target, size_t keys_per_part);

  // In any order, and repeatedly. It keeps only a sample.
  void Add(std::string_view key);
  // Adds the target's keys that a reader offers to it, and wants none of them.
  archive::KeyFilter AsFilter();
  // In order. Together they have every key of the target, also those that were not added.
  std::vector<Target> Parts() const;

 private:
  const Target& target_;
  const size_t keys_per_sample_;
  const size_t samples_per_part_;
  archive::KeySet samples_;
};

}  // namespace pintle::server::undo
