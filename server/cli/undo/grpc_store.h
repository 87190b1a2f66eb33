// GrpcStore: the LiveStore of a running cluster, Pintle's or etcd's. One thread. Blocks.
#pragma once

#include <cstddef>

#include "server/cli/client/client.h"
#include "server/undo/apply/live_store.h"

namespace pintle::server::cli {

class GrpcStore final : public undo::LiveStore {
 public:
  explicit GrpcStore(Client& client) : client_(client) {}

  bool has_written() const { return has_written_; }

  absl::StatusOr<Header> ReadHeader() override;
  absl::Status ForEachKey(std::string_view first, std::string_view last,
                          absl::FunctionRef<void(const kv::KeyValueView&)> visit) override;
  absl::StatusOr<bool> IsLeaseAlive(kv::LeaseId lease) override;
  absl::StatusOr<std::vector<bool>> Write(std::span<const undo::ConditionalWrite> writes) override;

 private:
  Client& client_;
  size_t max_writes_ = 100;  // in one request; it shrinks if --max-txn-ops is below its default
  bool has_written_ = false;
};

}  // namespace pintle::server::cli
