// Stored values that are still encrypted. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "kv/types.h"

namespace pintle::server::kube {

class ValueKeys;

// Above the Store, only a value that could not be decrypted is.
bool IsSealed(std::string_view stored);
std::string_view WhySealed(std::string_view sealed);
// A KMS plugin has been asked for its key.
bool IsAwaitingKey(std::string_view stored);
bool IsAwaitingKey(const kv::EncodedKeyValue& pair);  // which may be null
// That, or the plugin has failed. Either may be over soon, so nothing may be concluded from it.
bool IsMissingKey(std::string_view stored);
// Stands in for a value that is unreadable on disk. It counts as one whose key is missing.
std::string SealedByDamage(std::string_view why);

// With its plain value, or a sealed one that has the reason. `pair` may be null.
kv::EncodedKeyValue DecryptPair(const ValueKeys& keys, kv::EncodedKeyValue pair);

}  // namespace pintle::server::kube
