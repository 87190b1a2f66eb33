#include "server/replica/peers/peer_dial.h"

#include <asio/connect.hpp>
#include <asio/error.hpp>
#include <asio/local/stream_protocol.hpp>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

namespace pintle::server::replica {
namespace {

using Endpoints = std::vector<PeerStream::Endpoint>;

void Connect(PeerStream& stream, const Endpoints& endpoints, std::shared_ptr<void> keep,
             PeerDialed done) {
  asio::async_connect(
      stream.socket(), endpoints,
      [keep = std::move(keep), done = std::move(done)](
          const asio::error_code& error, const PeerStream::Endpoint&) { done("connect", error); });
}

}  // namespace

std::unique_ptr<net::Lookup> DialPeer(PeerStream& stream, const PeerAddress& address,
                                      std::shared_ptr<void> keep, PeerDialed done) {
  if (address.local) {
    const asio::local::stream_protocol::endpoint socket(address.host);
    Connect(stream, {socket}, std::move(keep), std::move(done));
    return nullptr;
  }
  return net::LookUp(stream.socket().get_executor(), address.host,
                     [&stream, port = address.port, keep = std::move(keep),
                      done = std::move(done)](const auto& found) mutable {
                       const PeerDialed dialed = std::move(done);  // it may own this lookup
                       if (!found.ok()) return dialed("resolve", asio::error::host_not_found);
                       Endpoints endpoints;
                       for (const auto& each : *found)
                         endpoints.emplace_back(asio::ip::tcp::endpoint(each, port));
                       Connect(stream, endpoints, std::move(keep), dialed);
                     });
}

bool IsRefusal(const PeerAddress& address, const asio::error_code& error) {
  return error == asio::error::connection_refused || (address.local && error.value() == ENOENT);
}

}  // namespace pintle::server::replica
