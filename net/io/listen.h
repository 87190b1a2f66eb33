// ListenTcp: a socket that listens, with the addresses and families that Go's net.Listen("tcp", …)
// takes for the same host, since flags mean what they mean to etcd.
//
//   "0.0.0.0", "::"     every address of the machine, of both families, by one socket
//   "localhost"         what the name stands for here, of IPv4 first
//   another address     that one
//
// Where "0.0.0.0" cannot have both, because there is no IPv6 or somebody has the port there, it has
// IPv4 alone, which etcd refuses. Blocks only to look up "localhost". Any thread. Errors:
// FAILED_PRECONDITION "listen tcp 127.0.0.1:2379: bind: address already in use", in Go's words.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace pintle::net {

struct ListeningSocket {
  int file = -1;  // whoever asked for it closes it
  int family = 0;
  uint16_t port = 0;  // the one that was picked for port 0
};

absl::StatusOr<ListeningSocket> ListenTcp(const std::string& host, uint16_t port, bool reuse_port);

// Takes ownership of a listening socket that another process has opened. ListenTcp returns it for
// its address, so that no connection is refused in between.
void InheritListeningSocket(int file);
// Closes those that ListenTcp has not returned.
void CloseInheritedSockets();

// An address of 4 or 16 bytes, also "fe80::1%eth0".
bool IsAddressToListenOn(const std::string& host);

}  // namespace pintle::net
