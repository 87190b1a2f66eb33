// FrugalReader: reads a TCP socket, and only when there is something to read.
//
// Asio follows each read with one that fails, or it would miss an end that came with the data. Here
// the kernel says with each read whether more is waiting (TCP_INQ, tcp(7)).
// Owner: a PeerStream, which closes it before the socket. Thread: the socket's.
#pragma once

#include <asio/error_code.hpp>
#include <asio/generic/stream_protocol.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>

#include "absl/functional/any_invocable.h"
#include "net/io/edge_wait.h"

namespace pintle::server::replica {

class FrugalReader : public std::enable_shared_from_this<FrugalReader> {
 public:
  using Socket = asio::generic::stream_protocol::socket;
  using Done = absl::AnyInvocable<void(const asio::error_code& error, size_t count)>;

  // Null: the socket or the kernel does not support it, or no descriptor is left.
  static std::shared_ptr<FrugalReader> For(Socket& socket);
  // Takes `copy`, a second descriptor of the socket.
  FrugalReader(asio::io_context& io, int copy);
  ~FrugalReader() { Close(); }
  FrugalReader(const FrugalReader&) = delete;
  FrugalReader& operator=(const FrugalReader&) = delete;

  // As Asio's async_read_some. One at a time.
  void Read(std::span<char> out, Done done);
  void Close();

 private:
  void Receive(std::span<char> out, Done done);

  asio::io_context& io_;
  const int socket_;
  std::optional<net::EdgeWait> input_;  // empty: closed
  bool drained_ = false;
  bool failed_ = false;  // TCP_INQ does not tell of a reset
};

}  // namespace pintle::server::replica
