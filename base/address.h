// Address: where a member listens or a client connects, and the reader of such URLs. Unlike Go's
// net/url, by which API objects are validated, it unescapes nothing. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pintle::base {

// With brackets around an IPv6 address.
std::string JoinHostPort(const std::string& host, uint16_t port);
// Of a Host header or a remote address: "host:port", "[::1]:port" or "host".
std::string_view HostOf(std::string_view text);

struct Address {
  std::string host;  // name or address; resolved at every dial
  uint16_t port = 0;
  bool tls = false;
  bool local = false;  // a Unix socket: `host` is its file

  std::string scheme() const { return std::string(local ? "unix" : "http") + (tls ? "s" : ""); }
  std::string text() const { return local ? host : JoinHostPort(host, port); }
  // The name in the server's certificate. A socket's file may be named like a host and a port, as
  // in etcd's own tests; otherwise it is localhost.
  std::string tls_name() const;

  friend bool operator==(const Address&, const Address&) = default;
};

// What a caller accepts beyond the URLs of etcd's flags.
struct UrlLeniency {
  bool final_slash = false;
  bool loose_host_port = false;  // "::1:2379", "host:+2379"
  bool no_port = false;          // means 80 or 443
};

// "http://host:port", "unix://file" or "unix:/file"; "https" and "unixs" mean TLS. Errors:
// INVALID_ARGUMENT, in etcd's words.
absl::StatusOr<Address> ParseAddress(std::string_view url, UrlLeniency allows = {});

}  // namespace pintle::base
