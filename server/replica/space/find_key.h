// A look at one key of a view, for the parts that judge a write or the store's use. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "kv/read_view.h"

namespace pintle::server::replica {

// The first key of the range, with only the size of its value. All is 0 if it is missing or
// unreadable.
struct FoundKey {
  std::string key{};
  int64_t mod_revision = 0, value_bytes = 0;
};
inline FoundKey FindKey(const kv::ReadView& view, kv::KeyRange range, bool reads_value = false) {
  const auto found = view.Range(
      {.range = std::move(range), .limit = 1, .keys_only = !reads_value, .skip_count = true});
  kv::KeyValueView pair;
  if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair)) return {};
  return {std::string(pair.key), pair.mod_revision, std::ssize(pair.value)};
}

}  // namespace pintle::server::replica
