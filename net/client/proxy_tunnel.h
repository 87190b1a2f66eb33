// A TCP connection through an HTTP proxy, by CONNECT (RFC 9110 §9.3.6). Private to net/.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "net/client/http_client.h"
#include "net/io/dial.h"

namespace pintle::net {

// As Dial. The client must be the first to speak in the tunnel, as it is with TLS.
[[nodiscard]] std::unique_ptr<DialAttempt> DialThroughProxy(EventLoop& loop, const HttpProxy& proxy,
                                                            const std::string& host, uint16_t port,
                                                            absl::Duration timeout, Dialed done);

}  // namespace pintle::net
