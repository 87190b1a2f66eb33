#include "base/crypto/public_keys.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <array>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/crypto/bytes.h"
#include "base/crypto/digest.h"
#include "base/crypto/openssl_objects.h"
#include "base/crypto/signed_token.h"
#include "base/line_ends.h"
#include "base/status_macros.h"

namespace pintle::crypto {
namespace {

using nlohmann::json;

using KeyContext = OpensslPointer<EVP_PKEY_CTX, EVP_PKEY_CTX_free>;
using Number = OpensslPointer<BIGNUM, BN_free>;
using Builder = OpensslPointer<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;
using Parameters = OpensslPointer<OSSL_PARAM, OSSL_PARAM_free>;

struct Curve {
  const char* name;     // RFC 7518's
  const char* openssl;  // OpenSSL's
  const char* method;
  int number_bytes;
};
constexpr Curve kCurves[] = {{"P-256", "prime256v1", "ES256", 32},
                             {"P-384", "secp384r1", "ES384", 48},
                             {"P-521", "secp521r1", "ES512", 66}};

std::string PemOf(EVP_PKEY* key) {
  const Bio pem(BIO_new(BIO_s_mem()));
  PEM_write_bio_PUBKEY(pem.get(), key);
  return TextOf(pem.get());
}

std::string NumberOf(const EVP_PKEY* key, const char* name, int bytes) {
  BIGNUM* raw = nullptr;
  if (EVP_PKEY_get_bn_param(key, name, &raw) != 1) return {};
  const Number number(raw);
  std::string out(static_cast<size_t>(bytes == 0 ? BN_num_bytes(raw) : bytes), '\0');
  BN_bn2binpad(raw, Bytes(out), static_cast<int>(out.size()));
  return Base64Url(out);
}

// A hash of the key in DER, as kube-apiserver names its keys.
std::string IdOf(EVP_PKEY* key) {
  const std::string der = DerOf(key, i2d_PUBKEY);
  return der.empty() ? der : Base64Url(Sha256(der));
}

const Curve* CurveOf(const EVP_PKEY* key) {
  std::array<char, 64> group{};
  size_t size = 0;
  if (EVP_PKEY_get_utf8_string_param(key, OSSL_PKEY_PARAM_GROUP_NAME, group.data(), group.size(),
                                     &size) != 1) {
    return nullptr;
  }
  for (const Curve& curve : kCurves) {
    if (std::string_view(group.data(), size) == curve.openssl) return &curve;
  }
  return nullptr;
}

// Nothing: it signs no tokens.
std::optional<PublicKey> Describe(EVP_PKEY* key, std::string id) {
  PublicKey made;
  made.id = id.empty() ? IdOf(key) : std::move(id);
  std::string method;
  if (EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA) {
    method = "RS256";
    made.jwk = {{"kty", "RSA"},
                {"n", NumberOf(key, OSSL_PKEY_PARAM_RSA_N, 0)},
                {"e", NumberOf(key, OSSL_PKEY_PARAM_RSA_E, 0)}};
  } else if (EVP_PKEY_get_base_id(key) == EVP_PKEY_EC) {
    const Curve* curve = CurveOf(key);
    if (curve == nullptr) return std::nullopt;
    method = curve->method;
    made.jwk = {{"kty", "EC"},
                {"crv", curve->name},
                {"x", NumberOf(key, OSSL_PKEY_PARAM_EC_PUB_X, curve->number_bytes)},
                {"y", NumberOf(key, OSSL_PKEY_PARAM_EC_PUB_Y, curve->number_bytes)}};
  } else {
    return std::nullopt;
  }
  made.jwk.update({{"use", "sig"}, {"kid", made.id}, {"alg", method}});
  made.pem = PemOf(key);
  auto checks = Signatures::Make(method, {}, made.pem);
  if (!checks.ok()) return std::nullopt;
  made.checks = *std::move(checks);
  return made;
}

Key KeyIn(const char* name, const unsigned char* bytes, long size) {
  const std::string_view kind = name;
  const unsigned char* at = bytes;
  if (kind == "CERTIFICATE") {
    const Certificate certificate(d2i_X509(nullptr, &at, size));
    return Key(certificate == nullptr ? nullptr : X509_get_pubkey(certificate.get()));
  }
  if (kind.ends_with("PRIVATE KEY")) return Key(d2i_AutoPrivateKey(nullptr, &at, size));
  if (kind == "RSA PUBLIC KEY") return Key(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &at, size));
  return Key(d2i_PUBKEY(nullptr, &at, size));
}

std::optional<std::string> BytesAt(const json& jwk, const char* name) {
  const auto found = jwk.find(name);
  if (found == jwk.end() || !found->is_string()) return std::nullopt;
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(found->get_ref<const std::string&>(), &bytes) || bytes.empty())
    return std::nullopt;
  return bytes;
}

Number ToNumber(const std::string& bytes) {
  return Number(BN_bin2bn(Bytes(bytes), static_cast<int>(bytes.size()), nullptr));
}

Key FromParameters(const char* type, const Builder& builder) {
  const Parameters parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    ERR_clear_error();
    return nullptr;
  }
  return Key(key);
}

Key RsaKey(const json& jwk) {
  const auto modulus = BytesAt(jwk, "n");
  const auto exponent = BytesAt(jwk, "e");
  if (!modulus || !exponent || modulus->size() > 2048) return nullptr;
  const Number n = ToNumber(*modulus);
  const Number e = ToNumber(*exponent);
  const Builder builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  return FromParameters("RSA", builder);
}

Key EcKey(const json& jwk) {
  const auto x = BytesAt(jwk, "x");
  const auto y = BytesAt(jwk, "y");
  const auto name = jwk.find("crv");
  if (!x || !y || name == jwk.end()) return nullptr;
  for (const Curve& curve : kCurves) {
    if (*name != curve.name) continue;
    const auto size = static_cast<size_t>(curve.number_bytes);
    if (x->size() != size || y->size() != size) return nullptr;
    const std::string point = "\x04" + *x + *y;
    const Builder builder(OSSL_PARAM_BLD_new());
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.openssl, 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                     point.size());
    return FromParameters("EC", builder);
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<std::vector<PublicKey>> ReadPublicKeys(std::string_view pem) {
  const std::string text = base::NormalizeLineEnds(pem);
  const Bio bio = BioOf(text);
  std::vector<PublicKey> keys;
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* bytes = nullptr;
  long size = 0;
  bool unknown = false;
  while (PEM_read_bio(bio.get(), &name, &header, &bytes, &size) == 1) {
    const Key key = KeyIn(name, bytes, size);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_free(bytes);
    std::optional<PublicKey> described = key == nullptr ? std::nullopt : Describe(key.get(), {});
    unknown = unknown || !described;
    if (described) keys.push_back(*std::move(described));
  }
  ERR_clear_error();
  if (keys.empty() || unknown) {
    return absl::InvalidArgumentError(
        "no PEM key suitable for signing tokens (RSA, or P-256 to P-521)");
  }
  return keys;
}

json KeySetOf(const std::vector<PublicKey>& keys) {
  json set = json::array();
  for (const PublicKey& key : keys) set.push_back(key.jwk);
  return {{"keys", std::move(set)}};
}

std::vector<PublicKey> ParseKeySet(const json& set) {
  constexpr size_t kMostKeys = 100;
  std::vector<PublicKey> keys;
  if (!set.is_object()) return keys;
  const auto list = set.find("keys");
  if (list == set.end() || !list->is_array()) return keys;
  for (const json& jwk : *list) {
    if (!jwk.is_object() || keys.size() == kMostKeys) continue;
    const auto type = jwk.find("kty");
    const auto id = jwk.find("kid");
    if (type == jwk.end()) continue;
    const Key key = *type == "RSA" ? RsaKey(jwk) : *type == "EC" ? EcKey(jwk) : Key();
    if (key == nullptr) continue;
    const bool named = id != jwk.end() && id->is_string();
    std::optional<PublicKey> described =
        Describe(key.get(), named ? id->get<std::string>() : std::string());
    if (described) keys.push_back(*std::move(described));
  }
  return keys;
}

std::string NewRsaKey() {
  const Key key(EVP_RSA_gen(2048));
  PINTLE_CHECK(key != nullptr, "key generation failed");
  const Bio pem(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return TextOf(pem.get());
}

}  // namespace pintle::crypto
