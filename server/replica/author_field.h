// A protobuf field that may begin the member's own transaction: the Kubernetes user who asked for
// it. Only the archive reads it; earlier releases and etcd ignore it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace pintle::server::replica {

inline constexpr uint32_t kAuthorField = 1001;
inline constexpr size_t kMaxAuthorBytes = 256;

}  // namespace pintle::server::replica
