// What somebody shows to say who they are: tokens, sets of keys, a file of tokens, certificates.
// The first byte says which of them it is.
#include <openssl/err.h>
#include <openssl/x509.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "base/crypto/openssl_pointer.h"
#include "base/crypto/public_keys.h"
#include "net/tls/tls_checks.h"
#include "server/kube/authentication/id_token_claims.h"
#include "server/kube/authentication/jwt.h"
#include "server/kube/authentication/static_tokens.h"

namespace {

using pintle::crypto::OpensslPointer;
namespace crypto = pintle::crypto;
namespace kube = pintle::server::kube;

const absl::Time kNow = absl::UnixEpoch() + absl::Seconds(1'700'000'000);

void ReadToken(std::string_view text) {
  const kube::OidcOptions options{.issuer_url = "https://a", .client_id = "k", .groups_claim = "g"};
  const std::optional<kube::Jwt> token = kube::Jwt::Parse(text);
  if (!token) return;
  PINTLE_CHECK(token->head.is_object() && token->claims.is_object(), "parts that are no objects");
  (void)kube::IssuerOf(token->claims);
  (void)kube::CheckStandardClaims(options, token->claims, kNow);
  (void)kube::UserOfClaims(options, token->claims);
}

void ReadKeySet(std::string_view text) {
  for (const crypto::PublicKey& key :
       crypto::ParseKeySet(nlohmann::json::parse(text, nullptr, false))) {
    PINTLE_CHECK(!key.checks->Fits("text", "signature"), "no signature fits");
  }
}

void ReadCertificate(std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const OpensslPointer<X509, X509_free> certificate(
      d2i_X509(nullptr, &at, static_cast<long>(der.size())));
  if (certificate != nullptr) (void)pintle::net::FactsOf(certificate.get());
  ERR_clear_error();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0]) {
    case 't':
      ReadToken(rest);
      break;
    case 'k':
      ReadKeySet(rest);
      break;
    case 'f':
      (void)kube::StaticTokens::Parse(rest);
      break;
    case 'c':
      ReadCertificate(rest);
      break;
    default:
      break;
  }
  return 0;
}
