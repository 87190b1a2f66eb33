// A connection through a proxy, as a session around the session that uses it. Private to net/.
//
// The proxy is asked by HTTP CONNECT (RFC 9110 §9.3.6), or by Konnectivity's gRPC protocol. The
// inner session exists from the start, and is heard once the proxy has connected.
// Thread: the connection's.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "net/client/http_client.h"
#include "net/io/dial.h"
#include "net/io/session.h"

namespace pintle::net {

struct TunnelRequest {
  std::string target;  // "host:port"
  absl::Duration timeout;
  absl::AnyInvocable<std::unique_ptr<Session>(SessionHost&)> make_inner;
  // The tunnel was not established, and the connection closes.
  absl::AnyInvocable<void(absl::Status)> on_failure;
};

// As Dial, to the proxy itself.
[[nodiscard]] std::unique_ptr<DialAttempt> DialProxy(EventLoop& loop, const HttpProxy& proxy,
                                                     absl::Duration timeout, Dialed done);
// The session for that connection.
std::unique_ptr<Session> MakeTunnel(SessionHost& host, const HttpProxy& proxy,
                                    TunnelRequest request);

}  // namespace pintle::net
