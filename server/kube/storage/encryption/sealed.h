// Stored values that are still encrypted. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "kv/types.h"

namespace pintle::server::kube {

class ValueKeys;

// Above the Store, only a value that could not be decrypted is.
bool IsSealed(std::string_view stored);
// Such a value, and its reason.
std::string SealedBecause(std::string_view reason);
std::string_view WhySealed(std::string_view sealed);

// With its plain value, or a SealedBecause. `pair` may be null.
kv::EncodedKeyValue DecryptPair(const ValueKeys& keys, kv::EncodedKeyValue pair);

}  // namespace pintle::server::kube
