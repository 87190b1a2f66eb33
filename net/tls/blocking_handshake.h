// A TLS handshake outside of any server, to find out beforehand whether two policies accept each
// other.
#pragma once

#include "absl/status/status.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {

// Runs one side on a connected, blocking socket, which it shuts down after a failure. Waits for at
// most a few seconds. In TLS 1.3, only the server learns that the client's certificate is rejected.
absl::Status BlockingHandshake(std::unique_ptr<TlsConnection> side, int socket);

}  // namespace pintle::net
