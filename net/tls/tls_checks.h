// What is asked of a certificate beyond its chain: revocation, names, where it comes from. Pure;
// any thread. Private to net/.
//
// Source: etcd's client/pkg/transport: listener_tls.go (addresses, CRL), listener.go (names).
#pragma once

#include <openssl/x509.h>

#include <string>
#include <vector>

#include "net/io/peer_identity.h"
#include "net/tls/tls_material.h"

namespace pintle::net {

struct TlsOtherSide {
  bool dialed = false;
  std::string other_side;  // the host that was dialed, or the client's address
};

// Empty: none. `chain`: what was sent with it; may be null. `hosts_to_look_up`: see
// TlsConnection::hosts_to_look_up.
std::string ObjectionTo(X509* certificate, STACK_OF(X509) * chain, const TlsMaterial& material,
                        const TlsOtherSide& from, std::vector<std::string>& hosts_to_look_up);

// The subject's last common name, as in Go's crypto/x509.
std::string CommonNameOf(const X509* certificate);
absl::Time NotAfterOf(const X509* certificate);
ClientCertificate FactsOf(const X509* certificate);  // without a refusal
bool IsAddress(const std::string& host);

// X509_verify_cert, except that only the extended key usage says what a certificate is for.
bool VerifyAsGo(X509_STORE_CTX* check, bool is_server);

}  // namespace pintle::net
