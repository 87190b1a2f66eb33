// TLS 1.3 with an external pre-shared key (RFC 8446, 4.2.11) in place of certificates. The
// handshake proves to each side that the other knows the secret, and an ephemeral key exchange
// keeps the session secret if that leaks later. The secret must be random: an observer can test
// guesses.
//
// Call these before the handshake, which the arguments must outlive.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "net/tls/tls_policy.h"

namespace pintle::net {

struct PreSharedKey {
  std::string id;      // is sent in the clear
  std::string secret;  // 32 bytes
};
// A server that does not know the key goes on with certificates.
void OfferPreSharedKey(TlsConnection& client, const PreSharedKey& key);

using FindSecret = std::function<std::optional<std::string>(std::string_view id)>;
// A client with such a key needs no certificate, so the caller must check UsedPreSharedKey.
void AcceptPreSharedKeys(TlsConnection& server, const FindSecret& find);

// After the handshake. The key is the last one that was found.
bool UsedPreSharedKey(const TlsConnection& connection);

}  // namespace pintle::net
