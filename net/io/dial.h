// Dial: resolves a host and connects, within a time. Private to net/.
#pragma once

#include <asio/generic/stream_protocol.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/io/event_loop.h"

namespace pintle::net {

using Socket = asio::generic::stream_protocol::socket;

// UNAVAILABLE "dial tcp 127.0.0.1:2379: connect: connection refused", in Go's words.
// RESOURCE_EXHAUSTED: this machine lacks a file descriptor, a port or memory for the attempt.
using Dialed = absl::AnyInvocable<void(absl::StatusOr<Socket>)>;

class DialAttempt {
 public:
  virtual ~DialAttempt() = default;  // cancels: `done` does not run any more
};

// On the loop's thread; `done` runs there, never from inside Dial.
// Unless `socket_path` is empty, it dials that Unix socket instead; '@' begins an abstract name.
[[nodiscard]] std::unique_ptr<DialAttempt> Dial(EventLoop& loop, const std::string& host,
                                                uint16_t port, const std::string& socket_path,
                                                absl::Duration timeout, Dialed done);

}  // namespace pintle::net
