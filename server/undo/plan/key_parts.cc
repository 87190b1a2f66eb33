#include "server/undo/plan/key_parts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/hash64.h"

namespace pintle::server::undo {
namespace {

// With this many, the sizes of the parts vary by about a tenth.
constexpr size_t kSamplesPerPart = 100;

}  // namespace

KeyParts::KeyParts(const Target& target, size_t keys_per_part)
    : target_(target),
      keys_per_sample_(std::max<size_t>(keys_per_part / kSamplesPerPart, 1)),
      samples_per_part_(keys_per_part / keys_per_sample_) {
  PINTLE_CHECK(keys_per_part > 0 && !target.is_objects(), "a part has some plain keys");
}

void KeyParts::Add(std::string_view key) {
  if (base::Hash64(key, 0) % keys_per_sample_ == 0) samples_.emplace(key);
}

archive::KeyFilter KeyParts::AsFilter() {
  return [this](std::string_view key) {
    if (target_.Matches(key)) Add(key);
    return false;
  };
}

std::vector<Target> KeyParts::Parts() const {
  if (samples_.size() <= samples_per_part_) return {target_};
  std::vector<Target> parts;
  std::string first;
  size_t passed = 0;
  for (const std::string& sample : samples_) {
    if (passed > 0 && passed % samples_per_part_ == 0)
      parts.push_back(target_.Between(std::exchange(first, sample), sample));
    ++passed;
  }
  parts.push_back(target_.Between(std::move(first), ""));
  return parts;
}

}  // namespace pintle::server::undo
