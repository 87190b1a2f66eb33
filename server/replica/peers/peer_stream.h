// PeerStream: a TCP or Unix connection between members, with or without TLS; what Asio's reads and
// writes take for a stream.
//
// Owner: a link, a session, or who asks to join. Thread: the owner's. TLS begins with Secure and
// the handshake, before anything else is read or written; Close ends either. One read and one write
// may be under way, and their callbacks must keep the stream alive.
//
// Asio's TLS stream takes a system call and two more copies for each record of 16 KiB.
#pragma once

#include <asio/buffer.hpp>
#include <asio/generic/stream_protocol.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/tls/tls_policy.h"

namespace pintle::server::replica {

class PeerStream {
 public:
  using Socket = asio::generic::stream_protocol::socket;
  using Endpoint = asio::generic::stream_protocol::endpoint;
  using executor_type = Socket::executor_type;
  using OnEnd = absl::AnyInvocable<void(const asio::error_code& error)>;

  explicit PeerStream(asio::io_context& io) : PeerStream(Socket(io)) {}
  explicit PeerStream(Socket socket);
  ~PeerStream();
  PeerStream(const PeerStream&) = delete;
  PeerStream& operator=(const PeerStream&) = delete;

  executor_type get_executor() { return socket_.get_executor(); }
  Socket& socket() { return socket_; }
  bool secure() const { return tls_ != nullptr; }

  // False: `connection` is null (out of memory, or no certificate).
  bool Secure(std::unique_ptr<net::TlsConnection> connection);
  // After Secure.
  void Handshake(bool dialed, OnEnd done);
  // How far the handshake has come. Without TLS, it never begins.
  enum class TlsStage : uint8_t { kNoHello, kHandshaking, kEstablished };
  TlsStage tls_stage() const;
  // Why a handshake failed, or anything after it.
  std::string Explain(const asio::error_code& error) const;
  // Of the certificate: net::TlsConnection::hosts_to_look_up.
  std::vector<std::string> hosts_to_look_up() const;
  // Of the other end; nothing: it is gone, or has none (a Unix socket).
  std::optional<asio::ip::tcp::endpoint> remote() const;

  template <typename Buffers, typename Handler>
  void async_read_some(const Buffers& buffers, Handler&& done) {
    const asio::mutable_buffer first = *asio::buffer_sequence_begin(buffers);
    Read({static_cast<char*>(first.data()), first.size()}, std::forward<Handler>(done));
  }
  template <typename Buffers, typename Handler>
  void async_write_some(const Buffers& buffers, Handler&& done) {
    if (!secure()) return socket_.async_write_some(buffers, std::forward<Handler>(done));
    std::vector<std::string_view> parts;
    const auto end = asio::buffer_sequence_end(buffers);
    for (auto each = asio::buffer_sequence_begin(buffers); each != end; ++each)
      parts.emplace_back(static_cast<const char*>(each->data()), each->size());
    WriteTls(parts, std::forward<Handler>(done));
  }

  void Close();

 private:
  using Done = absl::AnyInvocable<void(const asio::error_code& error, size_t count)>;
  struct Tls;

  void Read(std::span<char> out, Done done);
  void ReadSocket(std::span<char> out, Done done);
  void ContinueHandshake(OnEnd done);
  void Decrypt(std::span<char> out, Done done);
  void WriteTls(std::span<const std::string_view> parts, Done done);
  void ReceiveRecords(OnEnd done);
  void SendRecords(OnEnd done);

  Socket socket_;
  std::unique_ptr<Tls> tls_;
};

}  // namespace pintle::server::replica
