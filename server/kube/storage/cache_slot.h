// Where a kv::ValueCache keeps something that was made of one version of an object. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/hash64.h"
#include "kv/types.h"

namespace pintle::server::kube {

// `form` tells apart what is made of the same version. The key's hash tells apart objects that were
// written at one revision.
inline kv::Revision CacheSlot(uint64_t form, std::string_view key, int64_t mod_revision) {
  constexpr uint64_t kKeyBits = (uint64_t{1} << 48) - 1;
  return {mod_revision, static_cast<int64_t>(base::Hash64(key, form) & kKeyBits)};
}

}  // namespace pintle::server::kube
