// Dialling another member: a name is resolved, a Unix socket is just there.
//
// Thread: the stream's. Bounded in time by the caller, who destroys the lookup and closes the
// stream; `done` is not called for a destroyed lookup. `keep` is held until then.
#pragma once

#include <asio/error_code.hpp>
#include <asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <string_view>

#include "net/io/lookup.h"
#include "server/replica/peers/peer_address.h"
#include "server/replica/peers/peer_stream.h"

namespace pintle::server::replica {

// `step`: what failed, "resolve" or "connect". Never called from inside.
using PeerDialed = std::function<void(std::string_view step, const asio::error_code& error)>;

[[nodiscard]] std::unique_ptr<net::Lookup> DialPeer(PeerStream& stream, const PeerAddress& address,
                                                    std::shared_ptr<void> keep, PeerDialed done);

// Nobody listens there.
bool IsRefusal(const PeerAddress& address, const asio::error_code& error);

}  // namespace pintle::server::replica
