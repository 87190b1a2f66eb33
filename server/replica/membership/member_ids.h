// Ids of members and clusters by etcd's formula, so that tools and tests can predict them. Pure
// functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::server::replica {

// First 8 bytes, big-endian, of SHA-1 over the sorted peer URLs and the cluster token; for a member
// that is added later, over the present time in seconds instead of the token.
uint64_t MemberIdOf(std::vector<std::string> peer_urls, std::string_view token);
// First 8 bytes of SHA-1 over the sorted member ids.
uint64_t ClusterIdOf(std::vector<uint64_t> member_ids);

// Members compare their --initial-cluster-token by a hash, or else by one of these.
inline constexpr uint64_t kUnknownToken = 0;
inline constexpr uint64_t kDefaultToken = 1;
inline constexpr uint64_t kKeyringToken = 2;
// The operator has given `own`, and `other` is known to differ. A token that is merely left out
// says nothing.
constexpr bool IsNewToken(uint64_t own, uint64_t other) {
  return own > kKeyringToken && other != kUnknownToken && own != other;
}

}  // namespace pintle::server::replica
