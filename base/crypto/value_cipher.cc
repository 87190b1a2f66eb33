#include "base/crypto/value_cipher.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <sodium/core.h>
#include <sodium/crypto_secretbox.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/crypto/bytes.h"
#include "base/crypto/hmac.h"
#include "base/crypto/openssl_pointer.h"

namespace pintle::crypto {
namespace {

using CipherContext = OpensslPointer<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free>;

constexpr size_t kGcmNonceBytes = 12, kGcmTagBytes = 16;
constexpr size_t kBlockBytes = 16;

absl::Status TooShort() {
  return absl::InvalidArgumentError("the stored data was shorter than the required size");
}

absl::Status NotAuthentic() {
  return absl::InvalidArgumentError("cipher: message authentication failed");
}

// `size` random bytes, and room for `more`.
std::string BeginWithRandom(size_t size, size_t more) {
  std::string out(size + more, '\0');
  PINTLE_CHECK(RAND_bytes(Bytes(out), static_cast<int>(size)) == 1,
               "random number generation failed");
  return out;
}

const EVP_CIPHER* AesOf(std::string_view key, const EVP_CIPHER* with16, const EVP_CIPHER* with24,
                        const EVP_CIPHER* with32) {
  PINTLE_CHECK(key.size() == 16 || key.size() == 24 || key.size() == 32, "invalid AES key length");
  return key.size() == 16 ? with16 : key.size() == 24 ? with24 : with32;
}

const EVP_CIPHER* AesGcmOf(std::string_view key) {
  return AesOf(key, EVP_aes_128_gcm(), EVP_aes_192_gcm(), EVP_aes_256_gcm());
}

class AesGcm final : public ValueCipher {
 public:
  explicit AesGcm(std::string key) : key_(std::move(key)), cipher_(AesGcmOf(key_)) {}

  std::string Encrypt(std::string_view value, std::string_view place) const override {
    std::string out = BeginWithRandom(kGcmNonceBytes, value.size() + kGcmTagBytes);
    const CipherContext context(EVP_CIPHER_CTX_new());
    int size = 0;
    const bool done =
        EVP_EncryptInit_ex(context.get(), cipher_, nullptr, Bytes(key_), Bytes(out)) == 1 &&
        EVP_EncryptUpdate(context.get(), nullptr, &size, Bytes(place),
                          static_cast<int>(place.size())) == 1 &&
        EVP_EncryptUpdate(context.get(), Bytes(out) + kGcmNonceBytes, &size, Bytes(value),
                          static_cast<int>(value.size())) == 1 &&
        EVP_EncryptFinal_ex(context.get(), nullptr, &size) == 1 &&
        EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kGcmTagBytes,
                            Bytes(out) + kGcmNonceBytes + value.size()) == 1;
    PINTLE_CHECK(done, "encryption failed");
    return out;
  }

  absl::StatusOr<std::string> Decrypt(std::string_view bytes,
                                      std::string_view place) const override {
    if (bytes.size() < kGcmNonceBytes) return TooShort();
    if (bytes.size() < kGcmNonceBytes + kGcmTagBytes) return NotAuthentic();
    const size_t tag_at = bytes.size() - kGcmTagBytes;
    return DecryptAesGcm(key_, bytes.substr(0, kGcmNonceBytes), bytes.substr(tag_at),
                         bytes.substr(kGcmNonceBytes, tag_at - kGcmNonceBytes), place);
  }

 private:
  const std::string key_;
  const EVP_CIPHER* const cipher_;
};

class SeededAesGcm final : public ValueCipher {
 public:
  explicit SeededAesGcm(std::string seed) : seed_(std::move(seed)) {}

  std::string Encrypt(std::string_view value, std::string_view place) const override {
    const std::string info = BeginWithRandom(kInfoBytes, 0);
    return info + AesGcm(KeyFor(info)).Encrypt(value, place);
  }

  absl::StatusOr<std::string> Decrypt(std::string_view bytes,
                                      std::string_view place) const override {
    if (bytes.size() < kInfoBytes) return TooShort();
    return AesGcm(KeyFor(bytes.substr(0, kInfoBytes))).Decrypt(bytes.substr(kInfoBytes), place);
  }

 private:
  static constexpr size_t kInfoBytes = 32;

  // The first block of HKDF-Expand (RFC 5869 §2.3) is the whole key.
  std::string KeyFor(std::string_view info) const {
    return HmacSha256(seed_, std::string(info) + '\1');
  }

  const std::string seed_;
};

// Whether it ends in as many bytes of one value as that value says.
absl::Status DropPadding(std::string& text) {
  const size_t padding = text.empty() ? 0 : static_cast<unsigned char>(text.back());
  if (padding == 0 || padding > text.size())
    return absl::InvalidArgumentError("invalid PKCS7 data (empty or not padded)");
  const std::string_view end = std::string_view(text).substr(text.size() - padding);
  if (end.find_first_not_of(text.back()) != std::string_view::npos)
    return absl::InvalidArgumentError("invalid padding on input");
  text.resize(text.size() - padding);
  return absl::OkStatus();
}

class AesCbc final : public ValueCipher {
 public:
  explicit AesCbc(std::string key)
      : key_(std::move(key)),
        cipher_(AesOf(key_, EVP_aes_128_cbc(), EVP_aes_192_cbc(), EVP_aes_256_cbc())) {}

  std::string Encrypt(std::string_view value, std::string_view /*place*/) const override {
    const size_t padding = kBlockBytes - value.size() % kBlockBytes;
    std::string out = BeginWithRandom(kBlockBytes, value.size() + padding);
    const CipherContext context(EVP_CIPHER_CTX_new());
    int size = 0, rest = 0;
    const bool done =
        EVP_EncryptInit_ex(context.get(), cipher_, nullptr, Bytes(key_), Bytes(out)) == 1 &&
        EVP_EncryptUpdate(context.get(), Bytes(out) + kBlockBytes, &size, Bytes(value),
                          static_cast<int>(value.size())) == 1 &&
        EVP_EncryptFinal_ex(context.get(), Bytes(out) + kBlockBytes + size, &rest) == 1;
    PINTLE_CHECK(done && kBlockBytes + static_cast<size_t>(size + rest) == out.size(),
                 "encryption failed");
    return out;
  }

  // The padding is looked at here: OpenSSL would not say what is wrong with it.
  absl::StatusOr<std::string> Decrypt(std::string_view bytes,
                                      std::string_view /*place*/) const override {
    if (bytes.size() < kBlockBytes) return TooShort();
    const std::string_view secret = bytes.substr(kBlockBytes);
    if (secret.size() % kBlockBytes != 0)
      return absl::InvalidArgumentError("the stored data is not a multiple of the block size");
    std::string out(secret.size(), '\0');
    const CipherContext context(EVP_CIPHER_CTX_new());
    int size = 0;
    const bool done =
        EVP_DecryptInit_ex(context.get(), cipher_, nullptr, Bytes(key_), Bytes(bytes)) == 1 &&
        EVP_CIPHER_CTX_set_padding(context.get(), 0) == 1 &&
        EVP_DecryptUpdate(context.get(), Bytes(out), &size, Bytes(secret),
                          static_cast<int>(secret.size())) == 1;
    PINTLE_CHECK(done, "decryption failed");
    if (absl::Status good = DropPadding(out); !good.ok()) return good;
    return out;
  }

 private:
  const std::string key_;
  const EVP_CIPHER* const cipher_;
};

class Secretbox final : public ValueCipher {
 public:
  explicit Secretbox(std::string key) : key_(std::move(key)) {
    static const int ready = sodium_init();
    PINTLE_CHECK(ready >= 0, "libsodium initialization failed");
    PINTLE_CHECK(key_.size() == crypto_secretbox_KEYBYTES, "invalid secretbox key length");
  }

  std::string Encrypt(std::string_view value, std::string_view /*place*/) const override {
    std::string out = BeginWithRandom(kNonceBytes, crypto_secretbox_MACBYTES + value.size());
    const int failed = crypto_secretbox_easy(Bytes(out) + kNonceBytes, Bytes(value), value.size(),
                                             Bytes(out), Bytes(key_));
    PINTLE_CHECK(failed == 0, "encryption failed");
    return out;
  }

  absl::StatusOr<std::string> Decrypt(std::string_view bytes,
                                      std::string_view /*place*/) const override {
    if (bytes.size() < kNonceBytes + crypto_secretbox_MACBYTES) return TooShort();
    const std::string_view secret = bytes.substr(kNonceBytes);
    std::string out(secret.size() - crypto_secretbox_MACBYTES, '\0');
    if (crypto_secretbox_open_easy(Bytes(out), Bytes(secret), secret.size(), Bytes(bytes),
                                   Bytes(key_)) != 0)
      return absl::InvalidArgumentError("output array was not large enough for encryption");
    return out;
  }

 private:
  static constexpr size_t kNonceBytes = crypto_secretbox_NONCEBYTES;

  const std::string key_;
};

}  // namespace

absl::StatusOr<std::string> DecryptAesGcm(std::string_view key, std::string_view nonce,
                                          std::string_view tag, std::string_view secret,
                                          std::string_view place) {
  PINTLE_CHECK(nonce.size() == kGcmNonceBytes && tag.size() == kGcmTagBytes, "wrong lengths");
  std::string out(secret.size(), '\0');
  const CipherContext context(EVP_CIPHER_CTX_new());
  int size = 0;
  const bool good =
      EVP_DecryptInit_ex(context.get(), AesGcmOf(key), nullptr, Bytes(key), Bytes(nonce)) == 1 &&
      EVP_DecryptUpdate(context.get(), nullptr, &size, Bytes(place),
                        static_cast<int>(place.size())) == 1 &&
      EVP_DecryptUpdate(context.get(), Bytes(out), &size, Bytes(secret),
                        static_cast<int>(secret.size())) == 1 &&
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kGcmTagBytes,
                          std::string(tag).data()) == 1 &&
      EVP_DecryptFinal_ex(context.get(), nullptr, &size) == 1;
  if (good) return out;
  ERR_clear_error();  // TLS on this thread would take it for its own
  return NotAuthentic();
}

std::unique_ptr<const ValueCipher> MakeAesGcm(std::string key) {
  return std::make_unique<AesGcm>(std::move(key));
}
std::unique_ptr<const ValueCipher> MakeAesCbc(std::string key) {
  return std::make_unique<AesCbc>(std::move(key));
}
std::unique_ptr<const ValueCipher> MakeSecretbox(std::string key) {
  return std::make_unique<Secretbox>(std::move(key));
}

std::string NewSeed() { return BeginWithRandom(kSeedBytes, 0); }

std::unique_ptr<const ValueCipher> MakeSeededAesGcm(std::string seed) {
  return std::make_unique<SeededAesGcm>(std::move(seed));
}

}  // namespace pintle::crypto
