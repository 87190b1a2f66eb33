#include "server/replica/peers/peer_stream.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <asio/ssl/error.hpp>
#include <asio/write.hpp>
#include <cstring>

#include "base/check.h"

namespace pintle::server::replica {

// OpenSSL reads from `received` and appends to `unsent`.
struct PeerStream::Tls {
  explicit Tls(std::unique_ptr<net::TlsConnection> its_connection)  // NOLINT(*-member-init)
      : connection(std::move(its_connection)) {
    static BIO_METHOD* const kMethod = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "peer");
      PINTLE_CHECK(made != nullptr, "out of memory");
      BIO_meth_set_read_ex(made, Read);
      BIO_meth_set_write_ex(made, Write);
      BIO_meth_set_ctrl(made, Control);
      return made;
    }();
    BIO* const bio = BIO_new(kMethod);
    PINTLE_CHECK(bio != nullptr, "out of memory");
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl(), bio, bio);
    SSL_clear_mode(ssl(), SSL_MODE_RELEASE_BUFFERS);
  }

  static int Read(BIO* bio, char* out, size_t size, size_t* count) {
    std::string_view& rest = static_cast<Tls*>(BIO_get_data(bio))->received;
    BIO_clear_retry_flags(bio);
    if (rest.empty()) BIO_set_retry_read(bio);
    *count = rest.copy(out, size);
    rest.remove_prefix(*count);
    return *count > 0 ? 1 : 0;
  }
  static int Write(BIO* bio, const char* bytes, size_t size, size_t* count) {
    constexpr size_t kMaxUnsentBytes = size_t{8} << 20;  // of replies to a peer that never reads
    std::string& all = static_cast<Tls*>(BIO_get_data(bio))->unsent;
    BIO_clear_retry_flags(bio);
    if (all.size() > kMaxUnsentBytes) return 0;
    all.append(bytes, *count = size);
    return 1;
  }
  static long Control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  SSL* ssl() const { return connection->ssl(); }

  // Makes one call of OpenSSL's. False: it has set `starved` or `failure`.
  template <typename Call>
  bool Try(const Call& call) {
    if (failure) return false;
    if (ERR_peek_error() != 0) ERR_clear_error();
    const int result = call();
    if (result == 1) return true;
    const int kind = SSL_get_error(ssl(), result);
    if (kind == SSL_ERROR_WANT_READ) {
      starved = true;
    } else if (kind == SSL_ERROR_ZERO_RETURN) {
      failure = asio::error::eof;
    } else if (const auto code = static_cast<int>(ERR_get_error()); code != 0) {
      failure = {code, asio::error::get_ssl_category()};
    } else {
      failure = asio::ssl::error::unexpected_result;
    }
    return false;
  }

  std::array<char, size_t{128} << 10> buffer;
  std::string_view received;  // in `buffer`
  std::string unsent;
  std::string spare;     // empty; its memory is still in the processor's cache
  bool starved = false;  // OpenSSL has used up all input
  asio::error_code failure;
  const std::unique_ptr<net::TlsConnection> connection;
};

PeerStream::PeerStream(Socket socket) : socket_(std::move(socket)) {}

PeerStream::~PeerStream() { Close(); }

bool PeerStream::Secure(std::unique_ptr<net::TlsConnection> connection) {
  if (connection != nullptr) tls_ = std::make_unique<Tls>(std::move(connection));
  return secure();
}

void PeerStream::Handshake(bool dialed, OnEnd done) {
  dialed ? SSL_set_connect_state(tls_->ssl()) : SSL_set_accept_state(tls_->ssl());
  ContinueHandshake(std::move(done));
}

PeerStream::TlsStage PeerStream::tls_stage() const {
  if (!secure() || SSL_get_state(tls_->ssl()) == TLS_ST_BEFORE) return TlsStage::kNoHello;
  return SSL_is_init_finished(tls_->ssl()) == 1 ? TlsStage::kEstablished : TlsStage::kHandshaking;
}

// A failure's alert is sent too: it tells the peer why.
void PeerStream::ContinueHandshake(OnEnd done) {
  const bool is_complete = tls_->Try([this] { return SSL_do_handshake(tls_->ssl()); });
  SendRecords([this, is_complete, done = std::move(done)](const asio::error_code& unsent) mutable {
    if (tls_->failure) return done(tls_->failure);
    if (unsent || is_complete) return done(unsent);
    ReceiveRecords([this, done = std::move(done)](const asio::error_code& error) mutable {
      error ? done(error) : ContinueHandshake(std::move(done));
    });
  });
}

void PeerStream::ReadSocket(std::span<char> out, Done done) {
  socket_.async_read_some(asio::buffer(out.data(), out.size()), std::move(done));
}

void PeerStream::ReceiveRecords(OnEnd done) {
  ReadSocket(tls_->buffer,
             [this, done = std::move(done)](const asio::error_code& error, size_t count) mutable {
               tls_->received = {tls_->buffer.data(), count};
               tls_->starved = count == 0;
               done(error == asio::error::eof ? asio::ssl::error::stream_truncated : error);
             });
}

void PeerStream::SendRecords(OnEnd done) {
  auto records = std::make_unique<std::string>(std::exchange(tls_->unsent, {}));
  const asio::const_buffer all = asio::buffer(*records);
  asio::async_write(
      socket_, all, [](const asio::error_code& error, size_t) { return error ? 0 : SIZE_MAX; },
      [this, records = std::move(records), done = std::move(done)](const asio::error_code& error,
                                                                   size_t) mutable {
        constexpr size_t kMaxSpareBytes = size_t{512} << 10;
        records->clear();
        if (records->capacity() <= kMaxSpareBytes) tls_->spare.swap(*records);
        done(error);
      });
}

void PeerStream::Read(std::span<char> out, Done done) {
  if (!secure() || out.empty()) return ReadSocket(out, std::move(done));
  OnEnd decrypt = [this, out, done = std::move(done)](const asio::error_code& error) mutable {
    if (!socket_.is_open()) return done(asio::error::operation_aborted, 0);
    error ? done(error, 0) : Decrypt(out, std::move(done));
  };
  if (tls_->starved) return ReceiveRecords(std::move(decrypt));
  asio::post(get_executor(), [decrypt = std::move(decrypt)]() mutable { decrypt({}); });
}

// What precedes a failure is returned first.
void PeerStream::Decrypt(std::span<char> out, Done done) {
  size_t filled = 0, count = 0;
  const auto read = [&] {
    return SSL_read_ex(tls_->ssl(), &out[filled], out.size() - filled, &count);
  };
  while (filled < out.size() && tls_->Try(read)) filled += count;
  if (filled > 0) return done({}, filled);
  if (tls_->failure) return done(tls_->failure, 0);
  Read(out, std::move(done));
}

void PeerStream::WriteTls(std::span<const std::string_view> parts, Done done) {
  constexpr size_t kRecordOverheadBytes = 128;
  size_t total = 0;
  for (const std::string_view part : parts) total += part.size();
  if (tls_->unsent.empty()) tls_->unsent.swap(tls_->spare);
  tls_->unsent.reserve(total +
                       (parts.size() + total / SSL3_RT_MAX_PLAIN_LENGTH) * kRecordOverheadBytes);
  bool is_whole = true;
  for (const std::string_view part : parts) {
    size_t count = 0;
    const auto write = [&] { return SSL_write_ex(tls_->ssl(), part.data(), part.size(), &count); };
    is_whole = is_whole && (part.empty() || tls_->Try(write));
  }
  if (!is_whole && !tls_->failure) tls_->failure = asio::ssl::error::unexpected_result;
  SendRecords(
      [this, total, is_whole, done = std::move(done)](const asio::error_code& error) mutable {
        if (!is_whole) return done(tls_->failure, 0);
        done(error, error ? 0 : total);
      });
}

std::string PeerStream::Explain(const asio::error_code& error) const {
  if (secure() && !tls_->connection->refusal().empty()) return tls_->connection->refusal();
  return error.message();
}

std::vector<std::string> PeerStream::hosts_to_look_up() const {
  return secure() ? tls_->connection->hosts_to_look_up() : std::vector<std::string>();
}

std::optional<asio::ip::tcp::endpoint> PeerStream::remote() const {
  asio::error_code error;
  const Endpoint found = socket_.remote_endpoint(error);
  if (error || found.protocol().family() == AF_UNIX) return std::nullopt;
  asio::ip::tcp::endpoint remote;
  std::memcpy(remote.data(), found.data(), std::min(found.size(), remote.capacity()));
  // Who comes by IPv4 to a socket of both families is not "::ffff:10.0.0.1" in any certificate.
  const asio::ip::address address = remote.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    remote.address(asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()));
  }
  return remote;
}

void PeerStream::Close() {
  asio::error_code ignored;
  socket_.close(ignored);
}

}  // namespace pintle::server::replica
