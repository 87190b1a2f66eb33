#include "net/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/error.hpp>
#include <asio/ip/tcp.hpp>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/address.h"
#include "net/io/concat.h"
#include "net/io/dial.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {
namespace {

using asio::ip::tcp;

// A peer whose machine vanished without a word is noticed after about two minutes, not after the
// kernel's two hours.
void SetSocketOptions(Connection::Socket& socket) {
  asio::error_code ignored;
  socket.non_blocking(true, ignored);
  if (socket.local_endpoint(ignored).protocol().family() == AF_UNIX) return;
  socket.set_option(tcp::no_delay(true), ignored);
  socket.set_option(asio::socket_base::keep_alive(true), ignored);
  const int idle_seconds = 60, interval_seconds = 15, probes = 4;
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &idle_seconds, sizeof(int));
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPINTVL, &interval_seconds, sizeof(int));
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(int));
}

// What comes by IPv4 to a socket of both families has its own address, not "::ffff:127.0.0.1".
asio::ip::address PlainAddress(const asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
  return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
}

std::string PeerName(const Connection::Socket& socket) {
  asio::error_code error;
  const asio::generic::stream_protocol::endpoint peer = socket.remote_endpoint(error);
  if (error) return "unknown";
  if (peer.protocol().family() == AF_UNIX) return std::string(kNoAddress);
  tcp::endpoint address;
  std::memcpy(address.data(), peer.data(), std::min(peer.size(), address.capacity()));
  return base::JoinHostPort(PlainAddress(address.address()).to_string(), address.port());
}

}  // namespace

Connection::Connection(EventLoop& loop, Socket socket, std::shared_ptr<ByteCounters> counters)
    : loop_(loop), counters_(std::move(counters)) {
  SetSocketOptions(socket);
  peer_ = std::make_shared<const PeerIdentity>(PeerIdentity{.address = PeerName(socket)});
  asio::error_code ignored;  // Start notices an invalid socket
  socket_ = socket.release(ignored);
}

Connection::~Connection() {
  if (!closed_) ::close(socket_);
}

void Connection::Start(SessionFactory make_session, OnClosed on_closed) {
  on_closed_ = std::move(on_closed);
  session_ = make_session(*this);
  if (!loop_.poller().Add(socket_, shared_from_this())) aborting_ = true;
  loop_.PollSoon();
  RequestFlush();
}

void Connection::Shutdown() {
  if (closed_) return;
  session_->Shutdown();
  RequestFlush();
}

void Connection::Abort() {
  aborting_ = true;
  RequestFlush();
}

void Connection::CloseNow() {
  if (closed_) return;
  const std::shared_ptr<Connection> self =
      shared_from_this();  // the owner may let go in on_closed_
  closed_ = true;
  linger_timer_.reset();
  loop_.poller().Remove(socket_);
  ::close(socket_);
  session_->Closed();
  if (OnClosed on_closed = std::move(on_closed_)) on_closed();
}

void Connection::RequestFlush() {
  if (flush_requested_ || closed_) return;
  flush_requested_ = true;
  loop_.RequestFlush(shared_from_this());
}

void Connection::OnReady(Events events) {
  if (events.writable && std::exchange(writing_, false)) RequestFlush();
  readable_ = readable_ || events.readable;
  short_reads_ = short_reads_ || events.short_reads;
  has_failed_ = has_failed_ || events.failed;
  MayRead() ? Read() : StartRead();
}

bool Connection::MayRead() const {
  return readable_ && !closed_ && !end_received_ && (lingering_ || session_->WantsRead());
}

void Connection::StartRead() {
  if (!MayRead()) {
    // A session that has paused may never read or write again, and so would never notice.
    if (has_failed_ && !reads_on_after_failure_) Abort();
    return;
  }
  loop_.poller().Again(socket_);
  loop_.PollSoon();
}

void Connection::Read() {
  std::array<char, EventLoop::kReadBufferBytes>& buffer = loop_.read_buffer();
  // A body that must wait stays in the kernel, if its head is short and there is no TLS.
  constexpr size_t kFirstReadBytes = 4096;
  const size_t wanted =
      streaming_ || session_->has_flow_control() ? buffer.size() : kFirstReadBytes;
  const ssize_t count = ::recv(socket_, buffer.data(), wanted, 0);
  streaming_ = std::cmp_equal(count, wanted);
  if (count == 0) {
    end_received_ = true;
    if (lingering_ || was_reset_) return CloseNow();
    session_->ReceiveEnd();
    return RequestFlush();
  }
  if (count < 0) {
    if (errno != EAGAIN && errno != EINTR) return CloseNow();
    readable_ = errno == EINTR;
    return StartRead();
  }
  const auto received = static_cast<size_t>(count);
  readable_ = streaming_ || short_reads_;  // else it has emptied the socket
  if (counters_ != nullptr) counters_->received.fetch_add(received, std::memory_order_relaxed);
  if (!lingering_) session_->Receive(std::string_view(buffer.data(), received));
  RequestFlush();
  StartRead();
}

void Connection::Flush() {
  constexpr int kRounds = 16;
  flush_requested_ = false;
  if (closed_) return;
  if (aborting_) return CloseNow();
  if (lingering_) return;
  int round = 0;
  while (!writing_ && round < kRounds && FlushOnce()) ++round;
  // A peer that is blocked in a write of its own reads only after we have.
  if (closed_ || writing_) return StartRead();
  if (round == kRounds) {
    RequestFlush();
  } else if (session_->done()) {
    Linger();
    return;
  }
  StartRead();
}

// What is large leaves from where it lies, and what the kernel does not take stays there.
bool Connection::SendShown(std::span<const std::string_view> shown) {
  std::array<iovec, kMostParts> parts;  // NOLINT(*-member-init): written before it is read
  size_t all = 0;
  for (size_t i = 0; i < shown.size(); ++i) {
    parts[i] = {const_cast<char*>(shown[i].data()), shown[i].size()};
    all += shown[i].size();
  }
  msghdr message = {};
  message.msg_iov = parts.data();
  message.msg_iovlen = shown.size();
  const size_t sent = NoteSent(::sendmsg(socket_, &message, MSG_NOSIGNAL), all);
  if (sent > 0 && !closed_) session_->Sent(sent);
  return sent == all;
}

size_t Connection::Send(std::string_view bytes) {
  return NoteSent(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL), bytes.size());
}

size_t Connection::NoteSent(ssize_t count, size_t wanted) {
  if (count < 0 && errno != EINTR && errno != EAGAIN) {
    if (reads_on_after_failure_ && !end_received_ && (errno == EPIPE || errno == ECONNRESET)) {
      was_reset_ = was_reset_ || errno == ECONNRESET;
      readable_ = short_reads_ = true;
      return wanted;
    }
    CloseNow();
    return 0;
  }
  const auto sent = static_cast<size_t>(std::max<ssize_t>(count, 0));
  if (counters_ != nullptr) counters_->sent.fetch_add(sent, std::memory_order_relaxed);
  if (sent < wanted) WaitUntilWritable();
  return sent;
}

void Connection::WaitUntilWritable() {
  writing_ = true;
  if (!loop_.poller().WatchWrites(socket_)) CloseNow();
}

bool Connection::FlushOnce() {
  if (!unwritten_.empty()) {
    unwritten_.erase(0, Send(unwritten_));
    if (!unwritten_.empty()) return false;
    std::string().swap(unwritten_);
  }
  thread_local std::array<std::string_view, kMostParts> shown;
  if (const size_t count = session_->Show(shown); count > 0)
    return SendShown(std::span(shown).first(count));
  std::string& buffer = loop_.write_buffer();
  buffer.clear();
  session_->Produce(buffer, kWriteBytes);
  if (buffer.empty()) return false;
  const size_t sent = Send(buffer);
  if (sent == buffer.size()) return true;
  if (!closed_) unwritten_.assign(buffer, sent);
  return false;
}

// Closing while the peer still sends would reset the connection and could take the last answer with
// it: say that we are done, then read and forget for a moment.
void Connection::Linger() {
  if (end_received_) return CloseNow();
  lingering_ = true;
  if (::shutdown(socket_, SHUT_WR) != 0) return CloseNow();
  linger_timer_ = loop_.After(absl::Seconds(1), [this] { CloseNow(); });
  StartRead();
}

}  // namespace pintle::net
