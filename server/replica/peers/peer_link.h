// PeerLink: our connection to one peer, for sending. Dials, says hello, writes, notices the loss,
// waits a little and dials again.
//
// Owner: the transport. Thread: the loop's, except Enqueue (any), which writes at once where it
// can. Limits: max_queued_bytes; frames are dropped while there is no connection (raft sends
// again).
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "net/io/event_loop.h"
#include "net/io/lookup.h"
#include "server/replica/peers/peer_frame_reader.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

struct PeerCounters {
  std::atomic<uint64_t> sent_bytes{0};
  std::atomic<uint64_t> received_bytes{0};
  std::atomic<uint64_t> send_failures{0};
  std::atomic<uint64_t> receive_failures{0};
  std::atomic<uint32_t> feature_level{0};  // from the peer's handshake; 0: it has no session
  std::atomic<int64_t> heard_at_ns{0};  // of its handshake or last request, by the monotonic clock
};

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  // All run on the loop's thread. `on_connected`: the peer has taken our greeting.
  // `on_unreachable`: once per loss, per failed dial, and when
  // the queue becomes full. `on_gone`: an established connection was closed and a new one is
  // refused, so no process listens there any more; once per such loss.
  struct Callbacks {
    std::function<void(ProcessId)> on_connected;
    std::function<void()> on_unreachable;
    std::function<void()> on_gone;
    std::function<void(const HelloRefused&)> on_refused;
    // What is said against the one that answers there; empty: nothing.
    std::function<std::string(const HelloOk&)> objection;
    // Before each handshake, for the fields that change.
    std::function<void(Hello&)> refresh;
  };
  struct Target {
    raft::MemberId peer;
    std::vector<PeerAddress> addresses;  // tried in turn
  };
  // `hello`: what we say first.
  PeerLink(net::EventLoop& loop, const PeerOptions& options, Target target, Hello hello,
           std::shared_ptr<PeerCounters> counters, Callbacks callbacks);

  void Start();
  void Stop();
  // It is there, as it has just talked to us: where the next attempt waits, it begins now.
  void DialNow();
  // Replaces the addresses and keeps the connection. False: it is connected at none of them.
  bool Retarget(std::vector<PeerAddress> addresses);

  // False: dropped (no connection, queue full). Any thread.
  bool Enqueue(std::string_view frames);
  // Why there is no connection; empty: there is one. Any thread.
  std::string error() const;
  // At the other end; nullopt: there is no connection.
  std::optional<ProcessId> process() const {
    return connected_ ? std::optional(process_) : std::nullopt;
  }
  // Of the target's address that is in use.
  size_t address_index() const { return dials_ % addresses_.size(); }

 private:
  // One attempt and, if it succeeds, the connection; a late callback of an earlier one finds its
  // socket replaced.
  struct Connection {
    explicit Connection(asio::io_context& io) : stream(io), reader(stream) {}
    PeerStream stream;
    PeerFrameReader reader;
  };
  using ConnectionPtr = std::shared_ptr<Connection>;

  void Dial();
  const PeerAddress& address() const { return addresses_[address_index()]; }
  void AnswerRefusal(const ConnectionPtr& connection, const Frame& frame);
  void Dialed(const ConnectionPtr& connection, std::string_view step,
              const asio::error_code& error);
  void Secure(const ConnectionPtr& connection);
  void Greet(const ConnectionPtr& connection);
  bool OnFrame(const ConnectionPtr& connection, const Frame& frame);
  void Lose(const ConnectionPtr& connection, const std::string& reason);
  void DialLater(absl::Duration wait);
  size_t WriteAtOnce(std::string_view frames) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WakeUp();
  void Flush();
  bool current(const ConnectionPtr& connection) const {
    return !stopped_ && connection != nullptr && connection == connection_;
  }

  net::EventLoop& loop_;
  asio::io_context& io_;
  const PeerOptions& options_;
  const raft::MemberId peer_;
  std::vector<PeerAddress> addresses_;
  Hello hello_;
  const std::shared_ptr<PeerCounters> counters_;
  const Callbacks callbacks_;

  std::unique_ptr<net::Lookup> lookup_;
  asio::steady_timer timer_;  // ends an attempt, or the wait before the next
  ConnectionPtr connection_;
  ProcessId process_;
  bool stopped_ = false;
  bool connected_ = false;
  bool writing_ = false;
  // Dials left that ask whether the process behind a closed connection is gone; 0: nothing to ask.
  int quick_dials_ = 0;
  size_t dials_ = 0;
  absl::Duration backoff_;
  std::string last_reason_;  // logged when it changes
  std::minstd_rand random_;

  mutable base::Mutex mutex_;  // held for a few words, or a write that cannot block
  std::string error_ ABSL_GUARDED_BY(mutex_) = "not connected yet";
  bool accepting_ ABSL_GUARDED_BY(mutex_) = false;
  bool woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool full_ ABSL_GUARDED_BY(mutex_) = false;
  size_t queued_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // with what is being written
  std::vector<std::string> queued_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
