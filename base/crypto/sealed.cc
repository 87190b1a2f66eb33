#include "base/crypto/sealed.h"

#include <openssl/rand.h>

#include <utility>

#include "base/check.h"
#include "base/crypto/bytes.h"
#include "base/crypto/value_cipher.h"

namespace pintle::crypto {
namespace {

// The nonce and the tag precede the ciphertext here. ValueCipher has the tag at the end.
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;

}  // namespace

std::string NewSealingKey() {
  std::string key(kSealingKeyBytes, '\0');
  PINTLE_CHECK(RAND_bytes(Bytes(key), kSealingKeyBytes) == 1, "random number generation failed");
  return key;
}

std::string Seal(std::string_view key, std::string_view context, std::string_view bytes) {
  PINTLE_CHECK(key.size() == kSealingKeyBytes, "wrong key length");
  std::string out = MakeAesGcm(std::string(key))->Encrypt(bytes, context);
  const std::string tag = out.substr(out.size() - kTagBytes);
  out.erase(out.size() - kTagBytes).insert(kNonceBytes, tag);
  return out;
}

std::optional<std::string> Unseal(std::string_view key, std::string_view context,
                                  std::string_view sealed) {
  if (key.size() != kSealingKeyBytes || sealed.size() < kNonceBytes + kTagBytes)
    return std::nullopt;
  absl::StatusOr<std::string> out =
      DecryptAesGcm(key, sealed.substr(0, kNonceBytes), sealed.substr(kNonceBytes, kTagBytes),
                    sealed.substr(kNonceBytes + kTagBytes), context);
  return out.ok() ? std::optional(*std::move(out)) : std::nullopt;
}

}  // namespace pintle::crypto
