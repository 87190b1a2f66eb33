#include "net/tls/tls_policy.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <chrono>
#include <utility>

#include "base/address.h"
#include "base/status_macros.h"
#include "net/io/concat.h"
#include "net/tls/client_chain.h"
#include "net/tls/tls_checks.h"
#include "net/tls/tls_material.h"

namespace pintle::net {
namespace {

int ConnectionIndex() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

}  // namespace

// OpenSSL's question whether a chain is good: its own answer, and then what the options ask for.
struct TlsVerifier {
  static int Verify(X509_STORE_CTX* store, void*) {
    const int ssl_index = SSL_get_ex_data_X509_STORE_CTX_idx();
    auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, ssl_index));
    auto& connection = *static_cast<TlsConnection*>(SSL_get_ex_data(ssl, ConnectionIndex()));
    const TlsMaterial& material = *connection.material_;
    std::string& refusal = connection.verdict_.refusal;
    if (!connection.dialed_) {
      connection.verdict_ =
          JudgeClient(store, material, connection.other_side_, connection.hosts_to_look_up_);
      return refusal.empty() || material.options.ask_for_certificate ? 1 : 0;
    }
    if (!material.options.verify_server) return 1;
    material.TrustSystem(X509_STORE_CTX_get0_store(store), /*dialed=*/true);
    if (!VerifyAsGo(store, /*is_server=*/true)) {
      refusal = X509_verify_cert_error_string(X509_STORE_CTX_get_error(store));
      return 0;
    }
    refusal = ObjectionTo(X509_STORE_CTX_get0_cert(store), X509_STORE_CTX_get0_untrusted(store),
                          material, {.dialed = true, .other_side = connection.other_side_},
                          connection.hosts_to_look_up_);
    if (refusal.empty()) return 1;
    X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
    return 0;
  }
};

TlsConnection::~TlsConnection() { SSL_free(ssl_); }

std::string TlsConnection::common_name() const {
  if (dialed_ || SSL_get_verify_result(ssl_) != X509_V_OK) return {};
  const X509* certificate = SSL_get0_peer_certificate(ssl_);
  return certificate == nullptr ? std::string() : CommonNameOf(certificate);
}

std::shared_ptr<const ClientCertificate> TlsConnection::certificate() const {
  const X509* shown = dialed_ ? nullptr : SSL_get0_peer_certificate(ssl_);
  if (shown == nullptr) return nullptr;
  ClientCertificate certificate = FactsOf(shown);
  certificate.refusal = verdict_.refusal;
  certificate.is_of_proxy_ca = verdict_.is_of_proxy_ca;
  if (std::shared_ptr<TlsPolicy> policy = policy_.lock())
    certificate.trust =
        std::make_shared<ClientChain>(std::move(policy), material_, ssl_, other_side_, verdict_);
  return std::make_shared<const ClientCertificate>(std::move(certificate));
}

TlsPolicy::TlsPolicy(TlsOptions options, OnEvent on_event)
    : options_(std::move(options)), on_event_(std::move(on_event)) {}

absl::StatusOr<std::shared_ptr<TlsPolicy>> TlsPolicy::Create(TlsOptions options, OnEvent on_event) {
  std::shared_ptr<TlsPolicy> policy(new TlsPolicy(std::move(options), std::move(on_event)));
  policy->stamps_ = StampsOf(policy->options_);
  PINTLE_ASSIGN_OR_RETURN(policy->material_,
                          LoadTlsMaterial(policy->options_, TlsVerifier::Verify));
  return policy;
}

std::shared_ptr<const TlsMaterial> TlsPolicy::Current() {
  std::lock_guard lock(mutex_);
  // Looked at before they are read: what changes meanwhile is seen the next time.
  std::vector<std::string> stamps = StampsOf(options_);
  if (stamps == stamps_) return material_;
  stamps_ = std::move(stamps);
  auto loaded = LoadTlsMaterial(options_, TlsVerifier::Verify);
  if (loaded.ok()) {
    material_ = *std::move(loaded);
    on_event_(Event::kReloaded, "reloaded the changed certificates, keys or CRLs");
  } else {
    const std::string why(loaded.status().message());
    on_event_(Event::kNotReloaded,
              "failed to reload certificates; keeping the previous ones: " + why);
  }
  return material_;
}

std::shared_ptr<const TlsMaterial> TlsPolicy::Recent(absl::Time now) {
  {
    const std::lock_guard lock(mutex_);
    if (absl::AbsDuration(now - looked_at_) < absl::Seconds(1)) return material_;
    looked_at_ = now;
  }
  return Current();
}

std::unique_ptr<TlsConnection> TlsPolicy::New(bool dialed, std::string other_side) {
  std::unique_ptr<TlsConnection> connection(new TlsConnection());
  connection->material_ = Current();
  connection->policy_ = weak_from_this();
  connection->dialed_ = dialed;
  connection->other_side_ = std::move(other_side);
  SSL_CTX* context =
      dialed ? connection->material_->client.get() : connection->material_->server.get();
  if (context == nullptr) return nullptr;
  connection->ssl_ = SSL_new(context);
  if (connection->ssl_ == nullptr) return nullptr;
  SSL_set_ex_data(connection->ssl_, ConnectionIndex(), connection.get());
  return connection;
}

std::unique_ptr<TlsConnection> TlsPolicy::NewServer(std::string_view address) {
  std::unique_ptr<TlsConnection> connection = New(false, std::string(base::HostOf(address)));
  if (connection != nullptr) SSL_set_accept_state(connection->ssl_);
  return connection;
}

std::unique_ptr<TlsConnection> TlsPolicy::NewClient(const std::string& host,
                                                    std::string_view protocol) {
  std::unique_ptr<TlsConnection> connection = New(true, host);
  if (connection == nullptr) return nullptr;
  SSL_set_connect_state(connection->ssl_);
  if (!IsAddress(host)) SSL_set_tlsext_host_name(connection->ssl_, host.c_str());
  if (!protocol.empty()) {
    std::string offer(1, static_cast<char>(protocol.size()));
    offer += protocol;
    SSL_set_alpn_protos(connection->ssl_, reinterpret_cast<const unsigned char*>(offer.data()),
                        static_cast<unsigned>(offer.size()));
  }
  return connection;
}

void TlsPolicy::NoteRefused(std::string_view address, std::string_view why) {
  if (refusals_.Take()) on_event_(Event::kRefused, Concat(address, ": ", why));
}

std::string TakeTlsError() {
  const unsigned long error = ERR_peek_error();
  if (error == 0) return "unknown error";
  const char* reason = ERR_reason_error_string(error);
  std::string text = reason == nullptr ? Concat("error ", error) : std::string(reason);
  ERR_clear_error();
  return text;
}

}  // namespace pintle::net
