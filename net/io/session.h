// Session: one connection's protocol, without the socket. Bytes in, bytes out.
//
// A SessionHost (net/connection.h, or a test) owns the session, hands it what arrived and writes
// what it produces. The host never calls a session from inside one of the session's own calls:
// RequestFlush only takes a note, so that no protocol is entered twice. TLS fits between the two as
// a session around a session. Thread: the connection's I/O thread.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "net/io/executor.h"
#include "net/io/peer_identity.h"

namespace pintle::net {

class SessionHost {
 public:
  virtual ~SessionHost() = default;

  // Something waits in Produce. Cheap, at any time on the thread; Produce follows at the end of the
  // turn.
  virtual void RequestFlush() = 0;
  // Closes the connection soon, also when the peer takes nothing; what is unsent is lost. As cheap.
  virtual void Abort() = 0;
  virtual Executor& executor() = 0;
  // Shared, because calls outlive connections.
  virtual const std::shared_ptr<const PeerIdentity>& peer() const = 0;
};

class Session {
 public:
  // How long a server's session waits after Shutdown for requests that may be in flight.
  static constexpr absl::Duration kShutdownWait = absl::Seconds(1);

  virtual ~Session() = default;

  virtual void Receive(std::string_view bytes) = 0;
  virtual void ReceiveEnd() = 0;  // the peer will send no more
  // Appends what is to be sent, about `limit_bytes` at most. Nothing appended: nothing to send now.
  virtual void Produce(std::string& out, size_t limit_bytes) = 0;
  // Asked before Produce: much that can be sent from where it lies, until the next call. Returns
  // how many parts; 0: Produce. Sent says how much of it has gone.
  virtual size_t Show(std::span<std::string_view> /*parts*/) { return 0; }
  virtual void Sent(size_t /*bytes*/) {}
  virtual bool WantsRead() const = 0;  // false: leave the bytes in the kernel (back-pressure)
  // The protocol limits what the peer may send, so reading all of it costs no unplanned memory.
  virtual bool has_flow_control() const { return false; }
  virtual bool done() const = 0;  // once all that was produced is written, close
  // Finish what is under way, then be done. A second call announces that the host closes now.
  virtual void Shutdown() = 0;
  // What carries this session has failed, and can say why: Closed follows.
  virtual void Broken(std::string_view /*why*/) {}
  virtual void Closed() = 0;  // the connection is gone: end everything under way; the last call
};

}  // namespace pintle::net
