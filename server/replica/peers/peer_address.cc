#include "server/replica/peers/peer_address.h"

#include <sys/un.h>

#include <utility>

#include "base/address.h"

namespace pintle::server::replica {

// Peer URLs are replicated, so this accepts only what every release can dial.
bool ParsePeerUrl(std::string_view url, PeerAddress& address) {
  address = base::ParseAddress(url, {.final_slash = true}).value_or(PeerAddress());
  if (address.host.empty() || !url.starts_with(address.scheme() + "://")) return false;
  if (address.local) return address.host.size() < sizeof(sockaddr_un::sun_path);
  return address.host != "[]" && address.host.find_first_of("@ ") == std::string::npos;
}

std::vector<PeerAddress> PeerAddressesOf(const std::vector<std::string>& urls) {
  std::vector<PeerAddress> addresses;
  for (const std::string& url : urls) {
    PeerAddress address;
    if (ParsePeerUrl(url, address)) addresses.push_back(std::move(address));
  }
  return addresses;
}

}  // namespace pintle::server::replica
