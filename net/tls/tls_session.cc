#include "net/tls/tls_session.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/check.h"
#include "net/io/concat.h"
#include "net/tls/expiring_clients.h"

namespace pintle::net {
namespace {

constexpr absl::Duration kHandshakeTimeout = absl::Seconds(10);
constexpr absl::Duration kCertificateInterval = absl::Seconds(5);
constexpr unsigned char kHandshakeRecord = 22;
constexpr size_t kRecordBytes = size_t{16} << 10;
// As Go's server says it to who forgot the "s".
constexpr std::string_view kPlainAnswer =
    "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";

// Looking costs a fraction of clearing, which frees every slot of the queue.
void ClearTlsErrors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

// As far as the bytes that have come allow. Returns why it has failed.
std::optional<std::string> AdvanceHandshake(TlsConnection& tls, bool& is_done) {
  ERR_clear_error();
  const int result = SSL_do_handshake(tls.ssl());
  is_done = result == 1;
  if (is_done || SSL_get_error(tls.ssl(), result) == SSL_ERROR_WANT_READ) return std::nullopt;
  return tls.refusal().empty() ? TakeTlsError() : tls.refusal();
}

// The peer port has no HTTP/2, and its users report their own certificates.
void NoteClient(const TlsPolicy& policy, const PeerIdentity& client, bool is_handshake) {
  if (policy.options().http2) NoteClientCertificate(client, is_handshake, absl::Now());
}

}  // namespace

// A BIO without buffers of its own: reads come from what was just received, writes go where they
// are wanted.
struct TlsSession::Wire {
  std::string_view in;
  std::string* out = nullptr;

  static int Read(BIO* bio, char* data, int size) {
    auto& wire = *static_cast<Wire*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    const size_t count = std::min(wire.in.size(), static_cast<size_t>(std::max(size, 0)));
    if (count == 0) {
      BIO_set_retry_read(bio);
      return -1;
    }
    std::memcpy(data, wire.in.data(), count);
    wire.in.remove_prefix(count);
    return static_cast<int>(count);
  }
  static int Write(BIO* bio, const char* data, int size) {
    auto& wire = *static_cast<Wire*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    wire.out->append(data, static_cast<size_t>(size));
    return size;
  }
  static long Control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  BIO* NewBio() {
    static BIO_METHOD* const method = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "connection");
      PINTLE_CHECK(made != nullptr, "out of memory");
      BIO_meth_set_read(made, Read);
      BIO_meth_set_write(made, Write);
      BIO_meth_set_ctrl(made, Control);
      return made;
    }();
    BIO* bio = BIO_new(method);
    PINTLE_CHECK(bio != nullptr, "out of memory");
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    return bio;
  }
};

struct TlsSession::Step {
  void Run() {
    wire->in = in;
    std::string* const unsent = std::exchange(wire->out, &out);
    failure = AdvanceHandshake(*tls, is_done);
    in.erase(0, in.size() - std::exchange(wire->in, {}).size());
    wire->out = unsent;
  }

  std::shared_ptr<Wire> wire;
  std::shared_ptr<TlsConnection> tls;
  std::string in, out{};
  std::optional<std::string> failure{};
  bool is_done = false;
};

TlsSession::TlsSession(SessionHost& host, std::shared_ptr<TlsPolicy> policy, bool plain_too,
                       MakeInner make_inner, HandshakeQueue* queue)
    : host_(host),
      policy_(std::move(policy)),
      plain_too_(plain_too),
      make_inner_(std::move(make_inner)),
      peer_(host.peer()),
      queue_(queue),
      timer_(host.executor().After(kHandshakeTimeout, [this] { Fail("handshake: i/o timeout"); })) {
}

TlsSession::TlsSession(SessionHost& host, std::unique_ptr<TlsConnection> dialed,
                       MakeInner make_inner, HandshakeQueue* queue)
    : host_(host),
      peer_(std::make_shared<const PeerIdentity>(
          PeerIdentity{.address = host.peer()->address, .secure = true})),
      queue_(queue),
      tls_(std::move(dialed)),
      inner_(make_inner(*this)),
      timer_(host.executor().After(kHandshakeTimeout, [this] { Fail("handshake: i/o timeout"); })) {
  UseWire();
  queue_ != nullptr ? StartStep({}) : Handshake();
}

TlsSession::~TlsSession() = default;

void TlsSession::Begin(std::string_view bytes) {
  const bool tls = static_cast<unsigned char>(bytes.front()) == kHandshakeRecord;
  if (!tls && plain_too_) {
    timer_.reset();
    plain_only_ = true;
    return StartInner();
  }
  if (!tls) {
    unsent_ = kPlainAnswer;
    return Fail("tls: first record does not look like a TLS handshake");
  }
  tls_ = policy_->NewServer(peer_->address);
  if (tls_ == nullptr) return Fail("tls: out of memory");
  UseWire();
  if (on_begun_) on_begun_();
}

void TlsSession::UseWire() {
  wire_ = std::make_shared<Wire>();
  wire_->out = &unsent_;
  BIO* bio = wire_->NewBio();
  SSL_set_bio(tls_->ssl(), bio, bio);
}

void TlsSession::Receive(std::string_view bytes) {
  if (over_ || bytes.empty()) return;
  if (tls_ == nullptr && inner_ == nullptr) Begin(bytes);
  if (over_) return;
  if (plain_only_) return inner_->Receive(bytes);
  if (!handshaken_ && queue_ != nullptr) return StartStep(bytes);
  wire_->in = bytes;
  if (!handshaken_) Handshake();
  if (handshaken_) ReadPlain();
  wire_->in = {};
}

void TlsSession::Handshake() {
  bool is_done = false;
  const std::optional<std::string> failure = AdvanceHandshake(*tls_, is_done);
  host_.RequestFlush();
  if (failure) return Fail(*failure);
  if (is_done) OnHandshaken();
}

// A connection has one step at a time.
void TlsSession::StartStep(std::string_view bytes) {
  early_ += bytes;
  if (stepping_ != nullptr) return;
  stepping_ = std::make_shared<TlsSession*>(this);
  auto run = [step = Step{wire_, tls_, std::exchange(early_, {})},
              weak = std::weak_ptr(stepping_)]() mutable -> HandshakeQueue::Finish {
    step.Run();
    return [step = std::move(step), weak = std::move(weak)]() mutable {
      if (const auto session = weak.lock()) (*session)->EndStep(step);
    };
  };
  queue_->Add(stepping_, host_.executor().loop(), std::move(run));
}

void TlsSession::EndStep(Step& step) {
  stepping_.reset();
  if (over_) return;
  unsent_ += step.out;
  host_.RequestFlush();
  if (step.failure) return Fail(*step.failure);
  if (step.is_done) OnHandshaken();
  Receive(step.in + std::exchange(early_, {}));
  if (!over_ && stepping_ == nullptr && std::exchange(ended_early_, false)) ReceiveEnd();
}

void TlsSession::OnHandshaken() {
  timer_.reset();
  handshaken_ = true;
  if (inner_ != nullptr) return;
  peer_ = std::make_shared<const PeerIdentity>(PeerIdentity{.address = peer_->address,
                                                            .common_name = tls_->common_name(),
                                                            .secure = true,
                                                            .certificate = tls_->certificate()});
  if (peer_->certificate != nullptr) {
    NoteClient(*policy_, *peer_, /*is_handshake=*/true);
    WatchCertificate();
  }
  StartInner();
}

// Watches and sessions that are already open are not authenticated again.
void TlsSession::WatchCertificate() {
  timer_ = host_.executor().After(kCertificateInterval, [this] {
    const ClientCertificate& shown = *peer_->certificate;
    NoteClient(*policy_, *peer_, /*is_handshake=*/false);
    // It has become valid, but would get 401 for as long as the client keeps this connection.
    if (!shown.refusal.empty() && shown.trust != nullptr && shown.trust->Current().refusal.empty())
      return host_.Abort();
    if (!shown.IsWithdrawn()) return WatchCertificate();
    policy_->NoteRefused(peer_->address, "the client certificate is no longer valid");
    host_.Abort();
  });
}

void TlsSession::StartInner() {
  inner_ = make_inner_(*this);
  if (shutdown_) inner_->Shutdown();
}

void TlsSession::ReadPlain() {
  std::array<char, kRecordBytes> plain;  // NOLINT(*-member-init): written before it is read
  while (!over_) {
    ClearTlsErrors();
    const int count = SSL_read(tls_->ssl(), plain.data(), static_cast<int>(plain.size()));
    if (count > 0) {
      inner_->Receive(std::string_view(plain.data(), static_cast<size_t>(count)));
      continue;
    }
    const int error = SSL_get_error(tls_->ssl(), count);
    if (error == SSL_ERROR_ZERO_RETURN) {
      inner_->ReceiveEnd();
    } else if (error != SSL_ERROR_WANT_READ && policy_ == nullptr) {
      Fail(TakeTlsError());  // with TLS 1.3, a certificate that the server does not take
    } else if (error != SSL_ERROR_WANT_READ) {
      over_ = true;
    }
    break;
  }
  host_.RequestFlush();
}

void TlsSession::Fail(std::string_view why) {
  if (over_) return;
  over_ = true;
  stepping_.reset();
  timer_.reset();
  if (policy_ != nullptr) {
    policy_->NoteRefused(peer_->address, why);
  } else {
    inner_->Broken(why);
  }
  host_.RequestFlush();
}

void TlsSession::ReceiveEnd() {
  ended_early_ = stepping_ != nullptr;
  if (ended_early_) return;
  if (speaks()) return inner_->ReceiveEnd();
  if (tls_ != nullptr) return Fail("handshake: EOF");
  over_ = true;
}

void TlsSession::Produce(std::string& out, size_t limit_bytes) {
  if (plain_only_) return inner_->Produce(out, limit_bytes);
  out.append(unsent_);
  std::string().swap(unsent_);
  if (over_ || !handshaken_) return;
  WritePlain(out, limit_bytes);
}

void TlsSession::WritePlain(std::string& out, size_t limit_bytes) {
  if (out.size() >= limit_bytes || close_sent_) return;
  thread_local std::string spare;                // not one per idle connection
  std::string plain = std::exchange(spare, {});  // through a proxy, the inner session is TLS too
  plain.clear();
  inner_->Produce(plain, limit_bytes - out.size());
  wire_->out = &out;
  ClearTlsErrors();
  if (!plain.empty() && SSL_write(tls_->ssl(), plain.data(), static_cast<int>(plain.size())) <= 0) {
    over_ = true;
  } else if (plain.empty() && inner_->done()) {
    close_sent_ = true;
    SSL_shutdown(tls_->ssl());
  }
  wire_->out = &unsent_;
  spare = std::move(plain);
}

bool TlsSession::done() const {
  if (plain_only_) return inner_->done();
  if (!unsent_.empty()) return false;
  return over_ || close_sent_;
}

void TlsSession::Shutdown() {
  if (speaks()) return inner_->Shutdown();
  if (policy_ == nullptr) {
    over_ = true;
    return;
  }
  // A client that has finished its side of the handshake has its first request in flight.
  shutdown_ = true;
  if (tls_ != nullptr) return;  // the handshake keeps its time: it may be waiting for the worker
  timer_ = host_.executor().After(kShutdownWait, [this] {
    over_ = true;
    host_.RequestFlush();
  });
}

void TlsSession::Closed() {
  stepping_.reset();
  timer_.reset();
  if (inner_ != nullptr) inner_->Closed();
  over_ = true;
}

}  // namespace pintle::net
