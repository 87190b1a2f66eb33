#include "net/tls/client_chain.h"

#include <openssl/err.h>

#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "net/tls/tls_checks.h"

namespace pintle::net {
namespace {

using StoreContextPtr = crypto::OpensslPointer<X509_STORE_CTX, X509_STORE_CTX_free>;

// Null: out of memory.
StoreContextPtr ClientCheck(const SSL_CTX* cas, X509* leaf, STACK_OF(X509) * sent) {
  StoreContextPtr check(X509_STORE_CTX_new());
  if (check == nullptr ||
      X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(cas), leaf, sent) != 1)
    return nullptr;
  X509_STORE_CTX_set_default(check.get(), "ssl_client");
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()),
                                   SSL_CTX_get_security_level(cas));
  return check;
}

bool VerifyChain(X509_STORE_CTX* check, absl::Time& expiry) {
  if (check == nullptr || !VerifyAsGo(check, /*is_server=*/false)) return false;
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    expiry = std::min(expiry, NotAfterOf(sk_X509_value(chain, i)));
  return true;
}

// This machine's clock may be at fault.
bool IsRefusedForDate(const ClientVerdict& verdict) {
  return !verdict.refusal.empty() &&
         (verdict.refusal == X509_verify_cert_error_string(X509_V_ERR_CERT_HAS_EXPIRED) ||
          verdict.refusal == X509_verify_cert_error_string(X509_V_ERR_CERT_NOT_YET_VALID));
}

}  // namespace

ClientVerdict JudgeClient(X509_STORE_CTX* store, const TlsMaterial& material,
                          const std::string& address, std::vector<std::string>& hosts_to_look_up) {
  X509* leaf = X509_STORE_CTX_get0_cert(store);
  STACK_OF(X509)* sent = X509_STORE_CTX_get0_untrusted(store);
  ClientVerdict verdict;
  if (material.proxy_ca != nullptr) {
    verdict.is_of_proxy_ca =
        VerifyChain(ClientCheck(material.proxy_ca.get(), leaf, sent).get(), verdict.expiry);
  }
  // Without a CA for users, the system's must not vouch for one.
  if (material.proxy_ca != nullptr && material.options.trusted_ca_file.empty()) {
    verdict.refusal = "no CA is configured for client certificates";
  } else {
    material.TrustSystem(X509_STORE_CTX_get0_store(store), /*dialed=*/false);
    if (!VerifyChain(store, verdict.expiry)) {
      verdict.refusal = X509_verify_cert_error_string(X509_STORE_CTX_get_error(store));
      return verdict;
    }
    verdict.refusal = ObjectionTo(leaf, sent, material, {.other_side = address}, hosts_to_look_up);
  }
  if (!verdict.refusal.empty())
    X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
  return verdict;
}

ClientChain::ClientChain(std::shared_ptr<TlsPolicy> policy,
                         std::shared_ptr<const TlsMaterial> material, const SSL* ssl,
                         std::string address, ClientVerdict verdict)
    : policy_(std::move(policy)),
      leaf_(SSL_get1_peer_certificate(ssl)),
      sent_(X509_chain_up_ref(SSL_get_peer_cert_chain(ssl))),
      address_(std::move(address)),
      judged_by_(std::move(material)),
      verdict_(std::move(verdict)) {}

ClientChain::ClientChain(std::shared_ptr<TlsPolicy> policy, X509* leaf, STACK_OF(X509) * sent,
                         std::string address)
    : policy_(std::move(policy)),
      leaf_(leaf),
      sent_(sent),
      address_(std::move(address)),
      verdict_{.refusal = "not verified"} {}

ClientChain::~ClientChain() {
  X509_free(leaf_);
  sk_X509_pop_free(sent_, X509_free);
}

ClientVerdict ClientChain::Current() {
  const absl::Time now = absl::Now();
  std::shared_ptr<const TlsMaterial> material = policy_->Recent(now);
  const base::MutexLock lock(mutex_);
  const bool is_due =
      IsRefusedForDate(verdict_) && base::MonotonicNow() - judged_at_ > absl::Seconds(1);
  if (material == judged_by_ && now <= verdict_.expiry && !is_due) return verdict_;
  judged_at_ = base::MonotonicNow();
  const StoreContextPtr check = ClientCheck(material->server.get(), leaf_, sent_);
  if (check == nullptr) return {.refusal = "out of memory"};
  std::vector<std::string> hosts;
  verdict_ = JudgeClient(check.get(), *material, address_, hosts);
  ERR_clear_error();
  judged_by_ = std::move(material);
  return verdict_;
}

}  // namespace pintle::net
