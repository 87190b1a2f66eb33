// Search for objects by a part of their name, which no selector of the Kubernetes API can express.
// It reads only the store's keys, which are in memory, from this member's own copy. The caller
// checks first that the user may list the collection.
//
// Thread: the exchange's, in slices. Limits: kMaxSearchResults, kSearchKeysPerSlice.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "net/http/http.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

inline constexpr size_t kMaxSearchResults = 50;
inline constexpr int kSearchKeysPerSlice = 10000;

// Responds with {"total": 120, "items": [{"namespace": "default", "name": "web"}, …]}.
void SearchNames(const replica::LocalMember& member, std::string prefix, std::string text,
                 std::shared_ptr<net::HttpExchange> exchange);

}  // namespace pintle::server::webui
