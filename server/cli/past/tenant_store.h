// TenantStore: the objects under another --etcd-prefix, moved to where Pintle's API server reads.
//
// Encryption authenticates the key, so they are decrypted, and therefore kept in memory only. One
// that cannot be decrypted stays as it is, and fails the requests that read it.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/store.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/object_keys.h"

namespace pintle::server::cli {

struct TenantStore {
  std::unique_ptr<kv::Backend> backend;
  std::unique_ptr<kv::Store> store;
};

absl::StatusOr<TenantStore> CopyTenant(const kv::BackendReader& whole, int64_t revision,
                                       const undo::ObjectKeys& keys,
                                       const undo::ObjectDecoder& decoder);

// If the prefix has no objects, this names those that have: in a warning for the default prefix,
// which a store of plain keys lacks too, and with NOT_FOUND for any other.
absl::Status CheckEtcdPrefix(const kv::BackendReader& whole, const undo::ObjectKeys& keys);

}  // namespace pintle::server::cli
