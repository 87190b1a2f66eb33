// Listeners: from the URLs of the configuration to what is listened on. Several URLs may name the
// same place once with TLS and once without: one socket then speaks both.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "net/server.h"
#include "net/tls/tls_policy.h"
#include "server/process/config/config.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server {

absl::Status ListenOn(net::Server& server, const std::vector<Url>& urls,
                      const std::shared_ptr<net::TlsPolicy>& tls);

// Whether all that is to be listened on can be. Asked before a data-dir is begun: whoever then
// names other addresses begins anew.
absl::Status TryListening(const Config& config);

std::vector<replica::PeerAddress> PeerListenersOf(const Config& config);

}  // namespace pintle::server
