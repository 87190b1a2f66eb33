// The keys under which API servers announce themselves. Pure; any thread.
#pragma once

#include <string_view>

#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

inline constexpr std::string_view kServerLeases = "/registry/masterleases/";
kv::KeyRange ServerLeaseRange();

// Whether a kube-apiserver serves this store too.
bool HasKubeApiServer(const StoreView& view);

}  // namespace pintle::server::kube
