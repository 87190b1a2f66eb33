// Requester: who asks, and in whose name fields are written. A value that every Call carries; any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "net/http/http.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

inline constexpr size_t kMaxFieldManager = 128;  // bytes

struct Requester {
  UserPtr user;
  std::string field_manager;  // for metadata.managedFields
};

// `field_manager` is the option of that name. Without one it is the program that asks, by its
// User-Agent up to the first slash; "unknown" when that says nothing.
Requester RequesterOf(UserPtr user, const net::HttpRequest& request,
                      std::string_view field_manager);

}  // namespace pintle::server::kube
