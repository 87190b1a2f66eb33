// Connection: one TCP or Unix socket and the session that speaks over it. Private to net/.
//
// Reads go into the loop's shared buffer, so that an idle connection stays small. Writes are tried
// at once from the loop's shared buffer, and only what the kernel refuses is kept: at most 64 KiB.
// Thread: its EventLoop's. Lifetime: shared by the owner and, until it is closed, the loop's
// poller.
#pragma once

#include <sys/types.h>

#include <asio/generic/stream_protocol.hpp>
#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "net/io/event_loop.h"
#include "net/io/session.h"

namespace pintle::net {

struct ByteCounters {
  std::atomic<uint64_t> received = 0;
  std::atomic<uint64_t> sent = 0;
};

class Connection final : public SessionHost,
                         public Flushable,
                         public Pollable,
                         public std::enable_shared_from_this<Connection> {
 public:
  using SessionFactory = absl::AnyInvocable<std::unique_ptr<Session>(SessionHost&)>;
  using OnClosed = absl::AnyInvocable<void()>;

  using Socket = asio::generic::stream_protocol::socket;

  // `counters` may be null, else outlives the connection.
  Connection(EventLoop& loop, Socket socket, std::shared_ptr<ByteCounters> counters);
  ~Connection() override;

  // `on_closed` runs once, when the socket is closed and the session has been told.
  void Start(SessionFactory make_session, OnClosed on_closed);
  // For a client. A server may respond and close before it has read the request, so when the socket
  // fails, the session still gets what has arrived. Its output is then discarded.
  void ReadOnAfterFailure() { reads_on_after_failure_ = true; }
  void Shutdown();  // lets the session finish
  void CloseNow();  // as Abort, at once; never from inside a session's call

  void RequestFlush() override;
  void Abort() override;
  Executor& executor() override { return loop_; }
  const std::shared_ptr<const PeerIdentity>& peer() const override { return peer_; }
  void Flush() override;
  void OnReady(Events events) override;

  Session& session() { return *session_; }

 private:
  static constexpr size_t kWriteBytes = size_t{64} << 10;
  static constexpr size_t kMostParts = 128;

  bool MayRead() const;
  void StartRead();
  void Read();
  bool FlushOnce();  // false: nothing left, or the kernel takes no more now
  bool SendShown(std::span<const std::string_view> shown);  // likewise
  void WaitUntilWritable();
  // Returns how much the kernel took. It waits or closes if that is not everything.
  size_t Send(std::string_view bytes);
  size_t NoteSent(ssize_t count, size_t wanted);
  void Linger();

  EventLoop& loop_;
  int socket_ = -1;
  std::shared_ptr<ByteCounters> counters_;
  std::shared_ptr<const PeerIdentity> peer_;
  std::unique_ptr<Session> session_;
  OnClosed on_closed_;
  std::unique_ptr<Executor::Timer> linger_timer_;
  std::string unwritten_;     // what the kernel refused
  bool readable_ = false;     // the socket may hold data
  bool short_reads_ = false;  // Pollable::Events
  bool streaming_ = false;    // the last read got all that it asked for
  bool writing_ = false;      // waits until the socket is writable
  bool flush_requested_ = false;
  bool end_received_ = false;
  bool has_failed_ = false;  // Pollable::Events
  bool reads_on_after_failure_ = false;
  bool was_reset_ = false;  // a write has taken that error, so a read sees a regular end
  bool lingering_ = false;
  bool aborting_ = false;
  bool closed_ = false;
};

}  // namespace pintle::net
