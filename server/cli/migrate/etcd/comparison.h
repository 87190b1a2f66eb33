// Comparison: whether a standby holds all that etcd holds. Blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/cli/migrate/etcd/standby_link.h"
#include "server/convert/takeover/etcd_tail.h"
#include "server/convert/takeover/v2_keys.h"

namespace pintle::server::cli {

// Follows the v2 keys of a running etcd.
class V2Watch {
 public:
  V2Watch(storage::FileSystem& files, takeover::Place etcd)
      : files_(files), etcd_(std::move(etcd)) {}

  // DATA_LOSS: it has some.
  absl::Status CheckNone();

 private:
  absl::Status Open();

  storage::FileSystem& files_;
  const takeover::Place etcd_;
  std::optional<takeover::EtcdTail> tail_;
  takeover::V2Keys keys_{""};
};

using OthersHaveSwitched = absl::FunctionRef<bool()>;

// Keys with their history, leases, users and roles, as of now. DATA_LOSS: they differ.
// Once the others have switched, etcd takes no writes, so the standby cannot learn of the last
// commit: then only the hashes are compared.
absl::Status CompareWithEtcd(StandbyLink& standby, Client& etcd, OthersHaveSwitched switched);

}  // namespace pintle::server::cli
