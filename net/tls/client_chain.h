// ClientChain: the certificates that a client has shown, judged again whenever the CA files change
// or one of them expires, and repeatedly while a date is wrong. Private to net/. Threads: any.
#pragma once

#include <openssl/x509.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/monotonic_clock.h"
#include "base/mutex.h"
#include "net/io/peer_identity.h"
#include "net/tls/tls_material.h"

namespace pintle::net {

// Verifies a client's chain, for which `store` is set up, by the CAs, the CRL and the options.
ClientVerdict JudgeClient(X509_STORE_CTX* store, const TlsMaterial& material,
                          const std::string& address, std::vector<std::string>& hosts_to_look_up);

class ClientChain final : public ClientTrust {
 public:
  // `verdict`: that of the handshake, by `material`.
  ClientChain(std::shared_ptr<TlsPolicy> policy, std::shared_ptr<const TlsMaterial> material,
              const SSL* ssl, std::string address, ClientVerdict verdict);
  // Of an earlier handshake, not verified yet. Takes ownership of `leaf` and `sent`.
  ClientChain(std::shared_ptr<TlsPolicy> policy, X509* leaf, STACK_OF(X509) * sent,
              std::string address);
  ~ClientChain() override;
  ClientChain(const ClientChain&) = delete;
  ClientChain& operator=(const ClientChain&) = delete;

  ClientVerdict Current() override;

  const X509* leaf() const { return leaf_; }
  const STACK_OF(X509) * sent() const { return sent_; }
  const std::string& address() const { return address_; }

 private:
  const std::shared_ptr<TlsPolicy> policy_;
  X509* const leaf_;
  STACK_OF(X509) * const sent_;  // may be null
  const std::string address_;
  base::Mutex mutex_;
  std::shared_ptr<const TlsMaterial> judged_by_ ABSL_GUARDED_BY(mutex_);
  ClientVerdict verdict_ ABSL_GUARDED_BY(mutex_);
  absl::Time judged_at_ ABSL_GUARDED_BY(mutex_) = base::MonotonicNow();
};

}  // namespace pintle::net
