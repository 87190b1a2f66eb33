// The mark of a transaction that writes only the objects which every Kubernetes cluster has. A
// member needs those to be ready, so no block applies to them (docs/decisions/0045-full-store.md).
#pragma once

namespace pintle::server::replica {

// The transaction's last compare names this key, which is never written. The mark counts only in
// the member's own writes, not in a client's.
inline constexpr char kDefaultObjectsKey[] = "/registry/pintle/default-objects";

}  // namespace pintle::server::replica
