#include "server/replica/peers/peer_link.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <asio/post.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/peers/peer_dial.h"
#include "server/replica/peers/peer_greeting.h"

namespace pintle::server::replica {
namespace {

// A peer that vanished without a word: sent bytes that nobody acknowledges end the connection.
constexpr unsigned kUnacknowledgedMilliseconds = 5000;
// A dying process may still accept for a moment after its connections were closed.
constexpr int kQuickDials = 10;
constexpr absl::Duration kQuickDialWait = absl::Milliseconds(3);

void Configure(PeerStream::Socket& socket) {
  asio::error_code ignored;
  socket.set_option(asio::ip::tcp::no_delay(true), ignored);
  const unsigned limit = kUnacknowledgedMilliseconds;
  (void)setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &limit, sizeof limit);
}

// The most that one write takes. Asio's default would split a batch into pieces of 64 KiB.
size_t NextWriteBytes(const asio::error_code& error, size_t /*written*/) {
  return error ? 0 : size_t{256} << 10;
}

}  // namespace

PeerLink::PeerLink(net::EventLoop& loop, const PeerOptions& options, Target target, Hello hello,
                   std::shared_ptr<PeerCounters> counters, Callbacks callbacks)
    : loop_(loop),
      io_(loop.io()),
      options_(options),
      peer_(target.peer),
      addresses_(std::move(target.addresses)),
      hello_(std::move(hello)),
      counters_(std::move(counters)),
      callbacks_(std::move(callbacks)),
      timer_(io_),
      backoff_(options.redial_min),
      random_(std::random_device{}()) {}

void PeerLink::Start() {
  if (!addresses_.empty()) return Dial();
  base::LogError("peer {:x}: none of its peer URLs is valid", peer_.value());
  const base::MutexLock lock(mutex_);
  error_ = "none of its peer URLs is valid";
}

void PeerLink::Stop() {
  stopped_ = true;
  timer_.cancel();
  lookup_.reset();
  if (connection_ != nullptr) connection_->stream.Close();
  const base::MutexLock lock(mutex_);
  accepting_ = false;
  queued_.clear();
}

std::string PeerLink::error() const {
  const base::MutexLock lock(mutex_);
  return error_;
}

void PeerLink::DialNow() {
  if (stopped_ || connection_ != nullptr || addresses_.empty()) return;
  timer_.cancel();
  quick_dials_ = 0;
  backoff_ = options_.redial_min;
  Dial();
}

bool PeerLink::Retarget(std::vector<PeerAddress> addresses) {
  if (!connected_) return false;
  const auto in_use = std::ranges::find_if(addresses, [this](const PeerAddress& each) {
    return each.text() == address().text() && each.tls == address().tls;
  });
  if (in_use == addresses.end()) return false;
  dials_ = static_cast<size_t>(in_use - addresses.begin());
  addresses_ = std::move(addresses);
  return true;
}

void PeerLink::Dial() {
  const auto connection = std::make_shared<Connection>(io_);
  connection_ = connection;
  timer_.expires_after(absl::ToChronoNanoseconds(options_.dial_timeout));
  timer_.async_wait([self = shared_from_this(), connection](const asio::error_code& error) {
    if (!error && !self->connected_) self->Lose(connection, "timed out waiting for a response");
  });
  lookup_ = DialPeer(connection->stream, address(), connection,
                     [self = shared_from_this(), connection](std::string_view step,
                                                             const asio::error_code& error) {
                       if (self->current(connection)) self->Dialed(connection, step, error);
                     });
}

void PeerLink::Dialed(const ConnectionPtr& connection, std::string_view step,
                      const asio::error_code& error) {
  if (IsRefusal(address(), error) && quick_dials_ > 0) {
    quick_dials_ = 0;
    callbacks_.on_gone();
  }
  if (error) return Lose(connection, absl::StrCat(std::string(step), ": ", error.message()));
  Configure(connection->stream.socket());
  if (!address().tls) return Greet(connection);
  Secure(connection);
}

void PeerLink::Secure(const ConnectionPtr& connection) {
  PeerStream& stream = connection->stream;
  if (options_.tls == nullptr || !stream.Secure(options_.tls->NewClient(address().tls_name()))) {
    return Lose(connection, "tls: cannot start the handshake");
  }
  stream.Handshake(true, [self = shared_from_this(), connection](const asio::error_code& error) {
    if (!self->current(connection)) return;
    if (error) return self->Lose(connection, "tls: " + connection->stream.Explain(error));
    self->Greet(connection);
  });
}

void PeerLink::Greet(const ConnectionPtr& connection) {
  callbacks_.refresh(hello_);
  const auto hello = std::make_shared<const std::string>(EncodeHello(hello_));
  asio::async_write(
      connection->stream, asio::buffer(*hello),
      [self = shared_from_this(), connection, hello](const asio::error_code& error, size_t) {
        if (error) self->Lose(connection, "write: " + error.message());
      });
  // Weak: the reader is part of the connection, and must not keep itself.
  const std::weak_ptr<Connection> weak = connection;
  connection->reader.Start(
      connection, kLargestHelloBytes,
      {.on_frame =
           [self = weak_from_this(), weak](const Frame& frame) {
             const auto link = self.lock();
             return link != nullptr && link->OnFrame(weak.lock(), frame);
           },
       .on_end =
           [self = weak_from_this(), weak](const std::string& reason, bool /*damaged*/) {
             if (const auto link = self.lock()) link->Lose(weak.lock(), "read: " + reason);
           }});
}

bool PeerLink::OnFrame(const ConnectionPtr& connection, const Frame& frame) {
  if (!current(connection)) return false;
  HelloOk hello;
  if (connected_ || !DecodeHelloOk(frame, hello)) {
    AnswerRefusal(connection, frame);
    return false;
  }
  if (hello.version < options_.lowest_version) {
    Lose(connection, TooOldText(peer_));
    return false;
  }
  if (hello.member != peer_ || hello.version > options_.highest_version) {
    Lose(connection, "handshake failed: unexpected member or protocol");
    return false;
  }
  if (const std::string objection = callbacks_.objection(hello); !objection.empty()) {
    Lose(connection, objection);
    return false;
  }
  if (hello_.is_check) {
    callbacks_.on_connected(hello.process);
    return false;
  }
  connected_ = true;
  process_ = hello.process;
  quick_dials_ = 0;
  timer_.cancel();
  backoff_ = options_.redial_min;
  last_reason_.clear();
  // etcd's words: start scripts wait for them.
  base::LogInfo("established TCP streaming connection with remote peer {:x} at {}", peer_.value(),
                address().text());
  {
    const base::MutexLock lock(mutex_);
    accepting_ = true;
    error_.clear();
  }
  callbacks_.on_connected(process_);
  return true;
}

void PeerLink::AnswerRefusal(const ConnectionPtr& connection, const Frame& frame) {
  HelloRefused refused;
  if (connected_ || !DecodeHelloRefused(frame, refused)) {
    return Lose(connection, "unexpected response in the peer protocol");
  }
  if (refused.reason != Refusal::kOther) {  // for good
    quick_dials_ = 0;
    backoff_ = options_.redial_max;
  }
  Lose(connection, absl::StrCat("rejected the connection: ", refused.Explanation()));
  callbacks_.on_refused(refused);
}

void PeerLink::Lose(const ConnectionPtr& connection, const std::string& reason) {
  if (!current(connection)) return;
  connection->stream.Close();
  lookup_.reset();
  connection_.reset();
  if (std::exchange(connected_, false)) quick_dials_ = kQuickDials + 1;
  writing_ = false;
  {
    const base::MutexLock lock(mutex_);
    accepting_ = false;
    error_ = reason;
    full_ = false;
    queued_.clear();
    queued_bytes_ = 0;
  }
  ++counters_->send_failures;
  if (reason != last_reason_ && !hello_.is_check) {
    base::LogWarning("peer {:x} at {}: {}", peer_.value(), address().text(), reason);
    last_reason_ = reason;
  }
  if (quick_dials_ > 0 && --quick_dials_ > 0) {
    DialLater(kQuickDialWait);
  } else {
    // Half to all of it, so that members that lost each other at once do not stay in step.
    const double part = std::uniform_real_distribution<double>(0.5, 1.0)(random_);
    ++dials_;
    DialLater(backoff_ * part);
    backoff_ = std::min(backoff_ * 2, options_.redial_max);
  }
  callbacks_.on_unreachable();
}

void PeerLink::DialLater(absl::Duration wait) {
  timer_.expires_after(absl::ToChronoNanoseconds(wait));
  timer_.async_wait([self = shared_from_this()](const asio::error_code& error) {
    if (!error && !self->stopped_ && self->connection_ == nullptr) self->Dial();
  });
}

// Returns how much an idle connection without TLS has taken. The queued rest finds any error.
size_t PeerLink::WriteAtOnce(std::string_view frames) {
  if (!accepting_ || queued_bytes_ > 0 || !loop_.OnThread() || connection_->stream.secure())
    return 0;
  const ssize_t count = ::send(connection_->stream.socket().native_handle(), frames.data(),
                               frames.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count <= 0) return 0;
  counters_->sent_bytes += static_cast<uint64_t>(count);
  return static_cast<size_t>(count);
}

bool PeerLink::Enqueue(std::string_view frames) {
  bool wake = false;
  bool became_full = false;
  {
    const base::MutexLock lock(mutex_);
    frames.remove_prefix(WriteAtOnce(frames));
    if (frames.empty()) return true;
    const bool fits =
        queued_bytes_ == 0 || queued_bytes_ + frames.size() <= options_.max_queued_bytes;
    if (accepting_ && fits) {
      queued_bytes_ += frames.size();
      queued_.emplace_back(frames);
      wake = !std::exchange(woken_, true);
    } else {
      if (accepting_) became_full = !std::exchange(full_, true);
      ++counters_->send_failures;
      if (!became_full) return false;
    }
  }
  if (wake && loop_.OnThread()) {
    WakeUp();
  } else if (wake) {
    asio::post(io_, [self = shared_from_this()] { self->WakeUp(); });
  }
  if (!became_full) return true;
  asio::post(io_, [self = shared_from_this()] {
    if (self->stopped_) return;
    base::LogWarning("peer {:x}: the queue is full, messages are dropped", self->peer_.value());
    self->callbacks_.on_unreachable();
  });
  return false;
}

void PeerLink::WakeUp() {
  {
    const base::MutexLock lock(mutex_);
    woken_ = false;
  }
  Flush();
}

void PeerLink::Flush() {
  if (stopped_ || !connected_ || writing_) return;
  const auto frames = std::make_shared<std::vector<std::string>>();
  {
    const base::MutexLock lock(mutex_);
    frames->swap(queued_);
  }
  if (frames->empty()) return;
  writing_ = true;
  std::vector<asio::const_buffer> buffers;
  buffers.reserve(frames->size());
  for (const auto& frame : *frames) buffers.push_back(asio::buffer(frame));
  asio::async_write(connection_->stream, buffers, NextWriteBytes,
                    [self = shared_from_this(), connection = connection_, frames](
                        const asio::error_code& error, size_t count) {
                      self->counters_->sent_bytes += count;
                      if (!self->current(connection)) return;
                      if (error) return self->Lose(connection, "write: " + error.message());
                      {
                        const base::MutexLock lock(self->mutex_);
                        self->queued_bytes_ -= count;
                        self->full_ = self->full_ && self->queued_bytes_ > 0;
                      }
                      self->writing_ = false;
                      self->Flush();
                    });
}

}  // namespace pintle::server::replica
