#include "base/crypto/signatures.h"

#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/crypto.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/crypto/bytes.h"
#include "base/crypto/openssl_objects.h"
#include "base/line_ends.h"
#include "base/status_macros.h"

namespace pintle::crypto {
namespace {

using Context = OpensslPointer<EVP_MD_CTX, EVP_MD_CTX_free>;
using EcSignature = OpensslPointer<ECDSA_SIG, ECDSA_SIG_free>;

enum class Family : uint8_t { kHmac, kRsa, kRsaPss, kEcdsa, kEd25519 };

struct Method {
  Family family = Family::kHmac;
  const EVP_MD* digest = nullptr;  // none for Ed25519
  int bits = 0;
};

std::optional<Method> MethodOf(std::string_view name) {
  if (name == "EdDSA") return Method{.family = Family::kEd25519};
  constexpr std::pair<std::string_view, Family> kFamilies[] = {
      {"HS", Family::kHmac}, {"RS", Family::kRsa}, {"PS", Family::kRsaPss}, {"ES", Family::kEcdsa}};
  for (const auto& [prefix, family] : kFamilies) {
    if (!name.starts_with(prefix)) continue;
    const std::string_view bits = name.substr(prefix.size());
    if (bits == "256") return Method{family, EVP_sha256(), 256};
    if (bits == "384") return Method{family, EVP_sha384(), 384};
    if (bits == "512") return Method{family, EVP_sha512(), 512};
  }
  return std::nullopt;
}

bool IsOf(const EVP_PKEY& key, const Method& method) {
  switch (method.family) {
    case Family::kRsa:
    case Family::kRsaPss:
      return EVP_PKEY_get_base_id(&key) == EVP_PKEY_RSA;
    case Family::kEcdsa:
      // P-521 belongs to SHA-512.
      return EVP_PKEY_get_base_id(&key) == EVP_PKEY_EC &&
             EVP_PKEY_get_bits(&key) == (method.bits == 512 ? 521 : method.bits);
    case Family::kEd25519:
      return EVP_PKEY_get_base_id(&key) == EVP_PKEY_ED25519;
    case Family::kHmac:
      break;
  }
  return false;
}

// Null: there is none in the text, or it is encrypted.
Key ReadPrivateKey(std::string_view pem) {
  const Bio bio = BioOf(pem);
  const auto no_password = [](char*, int, int, void*) { return 0; };
  return Key(bio == nullptr ? nullptr
                            : PEM_read_bio_PrivateKey(bio.get(), nullptr, no_password, nullptr));
}

Key PublicKeyIn(const unsigned char* bytes, long size) {
  const unsigned char* at = bytes;
  if (Key key(d2i_PUBKEY(nullptr, &at, size)); key != nullptr) return key;
  at = bytes;
  const Certificate certificate(d2i_X509(nullptr, &at, size));
  if (certificate != nullptr) return Key(X509_get_pubkey(certificate.get()));
  at = bytes;
  return Key(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &at, size));  // PKCS #1
}

// As Go's parser: the first thing in the text that is a public key, or a certificate with one,
// whatever the line above it calls it. Null: there is none.
Key ReadPublicKey(std::string_view pem) {
  const Bio bio = BioOf(pem);
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* bytes = nullptr;
  long size = 0;
  Key key;
  while (key == nullptr && PEM_read_bio(bio.get(), &name, &header, &bytes, &size) == 1) {
    key = PublicKeyIn(bytes, size);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_free(bytes);
  }
  ERR_clear_error();
  return key;
}

class HmacSignatures final : public Signatures {
 public:
  HmacSignatures(std::string name, const EVP_MD* digest, std::string secret)
      : name_(std::move(name)), digest_(digest), secret_(std::move(secret)) {}

  const std::string& name() const override { return name_; }
  bool can_sign() const override { return true; }

  absl::StatusOr<std::string> Sign(std::string_view text) const override {
    std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
    unsigned size = 0;
    if (HMAC(digest_, secret_.data(), static_cast<int>(secret_.size()), Bytes(text), text.size(),
             out.data(), &size) == nullptr) {
      return absl::InternalError("pintle: failed to sign a token");
    }
    return std::string(out.begin(), out.begin() + size);
  }

  bool Fits(std::string_view text, std::string_view signature) const override {
    const auto own = Sign(text);
    return own.ok() && own->size() == signature.size() &&
           CRYPTO_memcmp(own->data(), signature.data(), own->size()) == 0;
  }

 private:
  const std::string name_;
  const EVP_MD* const digest_;
  const std::string secret_;
};

class KeySignatures final : public Signatures {
 public:
  KeySignatures(std::string name, Method method, Key key, bool can_sign)
      : name_(std::move(name)),
        method_(method),
        key_(std::move(key)),
        can_sign_(can_sign),
        signing_(can_sign ? Prepare(EVP_DigestSignInit, RSA_PSS_SALTLEN_DIGEST) : nullptr),
        verifying_(Prepare(EVP_DigestVerifyInit, RSA_PSS_SALTLEN_AUTO)) {}

  const std::string& name() const override { return name_; }
  bool can_sign() const override { return can_sign_; }

  absl::StatusOr<std::string> Sign(std::string_view text) const override {
    const Context context = CopyForOneUse(signing_);
    size_t size = 0;
    if (context == nullptr ||
        EVP_DigestSign(context.get(), nullptr, &size, Bytes(text), text.size()) != 1) {
      return Failed();
    }
    std::string signature(size, '\0');
    if (EVP_DigestSign(context.get(), Bytes(signature), &size, Bytes(text), text.size()) != 1) {
      return Failed();
    }
    signature.resize(size);
    return method_.family == Family::kEcdsa ? ToPair(signature) : signature;
  }

  bool Fits(std::string_view text, std::string_view signature) const override {
    std::string bytes(signature);
    if (method_.family == Family::kEcdsa && !FromPair(signature, bytes)) return false;
    const Context context = CopyForOneUse(verifying_);
    return context != nullptr && EVP_DigestVerify(context.get(), Bytes(bytes), bytes.size(),
                                                  Bytes(text), text.size()) == 1;
  }

 private:
  static absl::Status Failed() { return absl::InternalError("pintle: failed to sign a token"); }

  // Null if it fails. It looks up several methods by name, so it is done once for each key.
  Context Prepare(decltype(&EVP_DigestSignInit) init, int salt_bytes) const {
    Context context(EVP_MD_CTX_new());
    EVP_PKEY_CTX* parameters = nullptr;
    if (context == nullptr ||
        init(context.get(), &parameters, method_.digest, nullptr, key_.get()) != 1 ||
        !SetPadding(parameters, salt_bytes)) {
      ERR_clear_error();
      return nullptr;
    }
    return context;
  }

  static Context CopyForOneUse(const Context& prepared) {
    Context copy(EVP_MD_CTX_new());
    if (prepared == nullptr || copy == nullptr ||
        EVP_MD_CTX_copy_ex(copy.get(), prepared.get()) != 1)
      return nullptr;
    EVP_MD_CTX_set_flags(copy.get(), EVP_MD_CTX_FLAG_FINALISE);  // or OpenSSL would copy it again
    return copy;
  }

  bool SetPadding(EVP_PKEY_CTX* parameters, int salt_bytes) const {
    if (method_.family != Family::kRsaPss) return true;
    return EVP_PKEY_CTX_set_rsa_padding(parameters, RSA_PKCS1_PSS_PADDING) == 1 &&
           EVP_PKEY_CTX_set_rsa_pss_saltlen(parameters, salt_bytes) == 1;
  }

  // Of each of the two numbers (RFC 7518 §3.4: at fixed length, where OpenSSL speaks DER).
  int NumberBytes() const { return (EVP_PKEY_get_bits(key_.get()) + 7) / 8; }

  absl::StatusOr<std::string> ToPair(const std::string& der) const {
    const unsigned char* at = Bytes(std::string_view(der));
    const EcSignature parsed(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size())));
    if (parsed == nullptr) return Failed();
    const auto size = static_cast<size_t>(NumberBytes());
    std::string pair(2 * size, '\0');
    BN_bn2binpad(ECDSA_SIG_get0_r(parsed.get()), Bytes(pair), NumberBytes());
    BN_bn2binpad(ECDSA_SIG_get0_s(parsed.get()), Bytes(pair) + size, NumberBytes());
    return pair;
  }

  bool FromPair(std::string_view pair, std::string& der) const {
    const auto size = static_cast<size_t>(NumberBytes());
    if (pair.size() != 2 * size) return false;
    const EcSignature numbers(ECDSA_SIG_new());
    BIGNUM* r = BN_bin2bn(Bytes(pair), NumberBytes(), nullptr);
    BIGNUM* s = BN_bin2bn(Bytes(pair) + size, NumberBytes(), nullptr);
    if (numbers == nullptr || ECDSA_SIG_set0(numbers.get(), r, s) != 1) return false;
    der = DerOf(numbers.get(), i2d_ECDSA_SIG);
    return !der.empty();
  }

  const std::string name_;
  const Method method_;
  const Key key_;
  const bool can_sign_;
  const Context signing_, verifying_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Signatures>> Signatures::Make(std::string_view name,
                                                             std::string_view private_key,
                                                             std::string_view public_key) {
  const std::optional<Method> method = MethodOf(name);
  if (!method.has_value()) {
    return absl::InvalidArgumentError(absl::StrCat("unknown sign-method ", std::string(name)));
  }
  if (method->family == Family::kHmac) {
    if (private_key.empty()) return absl::InvalidArgumentError("priv-key is missing");
    return std::make_unique<HmacSignatures>(std::string(name), method->digest,
                                            std::string(private_key));
  }
  if (private_key.empty() && public_key.empty()) {
    return absl::InvalidArgumentError("priv-key and pub-key are missing");
  }
  Key signing =
      private_key.empty() ? nullptr : ReadPrivateKey(base::NormalizeLineEnds(private_key));
  Key checking = public_key.empty() ? nullptr : ReadPublicKey(base::NormalizeLineEnds(public_key));
  if (!private_key.empty() && (signing == nullptr || !IsOf(*signing, *method))) {
    return absl::InvalidArgumentError(
        absl::StrCat("priv-key is not a valid key for ", std::string(name)));
  }
  if (!public_key.empty() && (checking == nullptr || !IsOf(*checking, *method))) {
    return absl::InvalidArgumentError(
        absl::StrCat("pub-key is not a valid key for ", std::string(name)));
  }
  if (signing != nullptr && checking != nullptr &&
      EVP_PKEY_eq(signing.get(), checking.get()) != 1) {
    return absl::InvalidArgumentError("priv-key and pub-key do not match");
  }
  const bool can_sign = signing != nullptr;
  return std::make_unique<KeySignatures>(std::string(name), *method,
                                         std::move(can_sign ? signing : checking), can_sign);
}

}  // namespace pintle::crypto
