// TlsMaterial: certificates, keys, authorities and revoked serial numbers, as read from the files
// at one moment. Immutable and shared by the connections of that moment. Private to net/.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/crypto/openssl_pointer.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {

using SslContextPtr = crypto::OpensslPointer<SSL_CTX, SSL_CTX_free>;

struct TlsMaterial {
  TlsOptions options;
  SslContextPtr server;           // null: there is no certificate to show
  SslContextPtr client;           // for dialing
  SslContextPtr proxy_ca;         // only its store is used; null: there is none
  std::set<std::string> revoked;  // serial numbers, in hexadecimal

  // Without a trusted_ca_file: the system's authorities, of which there are many, are read when the
  // first certificate is judged. `dialed`: by `client`, else by `server`; `store`: that one's.
  void TrustSystem(X509_STORE* store, bool dialed) const;

 private:
  mutable std::once_flag client_trusts_;
  mutable std::once_flag server_trusts_;
};

// Reads and checks everything. `verify`: OpenSSL's callback that judges a certificate chain.
absl::StatusOr<std::shared_ptr<const TlsMaterial>> LoadTlsMaterial(const TlsOptions& options,
                                                                   int (*verify)(X509_STORE_CTX*,
                                                                                 void*));

// One text per file that the options name: when any of them differs, a file has changed.
std::vector<std::string> StampsOf(const TlsOptions& options);

std::string SerialAsHex(const ASN1_INTEGER* serial);  // as in TlsMaterial::revoked

}  // namespace pintle::net
