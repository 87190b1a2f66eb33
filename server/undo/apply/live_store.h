// LiveStore: the running cluster's etcd API, as far as an undo of plain keys needs it. One thread.
// Blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/types.h"

namespace pintle::server::undo {

// A put or a deletion that happens only if the key still has `mod_revision`, which is 0 if absent.
struct ConditionalWrite {
  std::string_view key;
  int64_t mod_revision = 0;
  std::optional<std::string_view> value{};  // nullopt: delete it
  kv::LeaseId lease{};
};

class LiveStore {
 public:
  struct Header {
    uint64_t cluster_id = 0;
    int64_t revision = 0;
  };

  virtual ~LiveStore() = default;

  virtual absl::StatusOr<Header> ReadHeader() = 0;
  // In order. Both ends are included.
  virtual absl::Status ForEachKey(std::string_view first, std::string_view last,
                                  absl::FunctionRef<void(const kv::KeyValueView&)> visit) = 0;
  virtual absl::StatusOr<bool> IsLeaseAlive(kv::LeaseId lease) = 0;
  // Sends as many of the first `writes` as fit in one request, and at least one. Returns for each
  // of those whether it happened.
  virtual absl::StatusOr<std::vector<bool>> Write(std::span<const ConditionalWrite> writes) = 0;
};

}  // namespace pintle::server::undo
