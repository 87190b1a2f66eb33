// PeerAddress: where a member listens for the others, and how it is read from a peer URL. Plain
// values, any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"

namespace pintle::server::replica {

using PeerAddress = base::Address;

// "http://host:port" or "https://…", also with an address in brackets and a slash at the end;
// "unix://…" or "unixs://…" with a file's name. False: it is none.
bool ParsePeerUrl(std::string_view url, PeerAddress& address);

// Of those that can be read.
std::vector<PeerAddress> PeerAddressesOf(const std::vector<std::string>& urls);

}  // namespace pintle::server::replica
