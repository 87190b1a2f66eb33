// What a standby shows before etcd is killed: that it holds etcd's data, and that its peers and
// clients will be able to connect. All block.
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/tls/tls_policy.h"
#include "server/replica/local_member.h"
#include "server/storage/descriptor.h"

namespace pintle::server::takeover {

struct StandbyTls {
  std::shared_ptr<net::TlsPolicy> peers;
  std::shared_ptr<net::TlsPolicy> clients;  // null: none
};

// The response to "hash" (control_socket.h). `empty_records`: as in backup::Restored.
absl::StatusOr<nlohmann::json> HashAsEtcd(const replica::LocalMember& member, int64_t revision,
                                          const std::vector<int64_t>& empty_records);

// Sends a request to each peer, whose etcd applies its rules to this member's certificate. Then
// shakes hands with itself, for Pintle's rules.
absl::Status ProvePeerConnections(const replica::LocalMember& member, const StandbyTls& tls);
// A client is at the other end of `socket`.
absl::Status ProveClientConnection(const storage::Descriptor& socket, const StandbyTls& tls);

// Equal for processes in the same network namespace. `process`: a pid, or "self".
std::string NetworkOf(const std::string& process);

}  // namespace pintle::server::takeover
