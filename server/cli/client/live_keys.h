// Reads a range of a running cluster's keys, all at one revision. Blocks.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "kv/types.h"
#include "server/cli/client/client.h"

namespace pintle::server::cli {

// Of every key that begins with `prefix`, which may be empty.
kv::KeyRange PrefixRange(const std::string& prefix);

struct LiveState {
  uint64_t cluster_id = 0;
  int64_t revision = 0;
};
absl::StatusOr<LiveState> ForEachLiveKey(Client& client, const kv::KeyRange& range,
                                         absl::FunctionRef<void(const kv::KeyValueView&)> visit);

}  // namespace pintle::server::cli
