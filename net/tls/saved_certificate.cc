#include "net/tls/saved_certificate.h"

#include <openssl/err.h>
#include <openssl/x509.h>

#include <utility>

#include "base/crypto/openssl_objects.h"
#include "net/tls/client_chain.h"
#include "net/tls/tls_checks.h"

namespace pintle::net {
namespace {

void FreeCertificateStack(STACK_OF(X509) * stack) { sk_X509_pop_free(stack, X509_free); }

crypto::Certificate CertificateFromDer(const std::string& der) {
  const auto* in = reinterpret_cast<const unsigned char*>(der.data());
  crypto::Certificate certificate(d2i_X509(nullptr, &in, std::ssize(der)));
  ERR_clear_error();
  return certificate;
}

}  // namespace

std::optional<SavedCertificate> SaveCertificate(const ClientCertificate& certificate) {
  const auto* chain = dynamic_cast<const ClientChain*>(certificate.trust.get());
  if (chain == nullptr) return std::nullopt;
  SavedCertificate saved{.chain = {crypto::DerOf(chain->leaf(), i2d_X509)},
                         .address = chain->address()};
  for (int i = 0; i < sk_X509_num(chain->sent()); ++i)
    saved.chain.push_back(crypto::DerOf(sk_X509_value(chain->sent(), i), i2d_X509));
  return saved;
}

std::shared_ptr<const ClientCertificate> RestoreCertificate(const SavedCertificate& saved,
                                                            std::shared_ptr<TlsPolicy> policy) {
  if (policy == nullptr) return nullptr;
  const TlsOptions& options = policy->options();
  if (!options.ask_for_certificate && !options.client_cert_auth && options.trusted_ca_file.empty())
    return nullptr;
  crypto::OpensslPointer<STACK_OF(X509), FreeCertificateStack> sent(sk_X509_new_null());
  if (sent == nullptr || saved.chain.empty()) return nullptr;
  for (const std::string& der : saved.chain) {
    crypto::Certificate parsed = CertificateFromDer(der);
    if (parsed == nullptr || sk_X509_push(sent.get(), parsed.get()) <= 0) return nullptr;
    static_cast<void>(parsed.release());  // the stack owns it
  }
  X509* leaf = sk_X509_shift(sent.get());
  ClientCertificate certificate = FactsOf(leaf);
  certificate.trust =
      std::make_shared<ClientChain>(std::move(policy), leaf, sent.release(), saved.address);
  const ClientVerdict verdict = certificate.trust->Current();
  certificate.refusal = verdict.refusal;
  certificate.is_of_proxy_ca = verdict.is_of_proxy_ca;
  return std::make_shared<const ClientCertificate>(std::move(certificate));
}

}  // namespace pintle::net
