// The keys under which API servers announce themselves. Pure; any thread.
#pragma once

#include <string_view>

#include "kv/read_view.h"

namespace pintle::server::kube {

inline constexpr std::string_view kServerLeases = "/registry/masterleases/";
kv::KeyRange ServerLeaseRange();

// Whether a kube-apiserver serves this store too.
bool HasKubeApiServer(const kv::ReadView& view);

}  // namespace pintle::server::kube
