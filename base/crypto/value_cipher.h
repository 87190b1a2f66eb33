// ValueCipher: one key of those that Kubernetes encrypts stored values with, in its byte layouts.
//
//   AES-GCM     nonce (12), ciphertext, tag (16); the value's key in the store is authenticated,
//   too AES-CBC     initialization vector (16), ciphertext, padded as PKCS #7; nothing is
//   authenticated secretbox   nonce (24), tag (16), ciphertext: XSalsa20 and Poly1305, as in NaCl
//
// Errors are worded as kube-apiserver words them: operators look for these texts. Immutable; any
// thread. Source: kubernetes.io/docs/tasks/administer-cluster/encrypt-data, RFC 5652 §6.3.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pintle::crypto {

class ValueCipher {
 public:
  virtual ~ValueCipher() = default;

  // `place`: where the value is stored.
  virtual std::string Encrypt(std::string_view value, std::string_view place) const = 0;
  virtual absl::StatusOr<std::string> Decrypt(std::string_view bytes,
                                              std::string_view place) const = 0;
};

// Keys of 16, 24 or 32 bytes; of 32.
std::unique_ptr<const ValueCipher> MakeAesGcm(std::string key);
std::unique_ptr<const ValueCipher> MakeAesCbc(std::string key);
std::unique_ptr<const ValueCipher> MakeSecretbox(std::string key);

// For another layout than MakeAesGcm's, so that a large ciphertext need not be copied.
absl::StatusOr<std::string> DecryptAesGcm(std::string_view key, std::string_view nonce,
                                          std::string_view tag, std::string_view secret,
                                          std::string_view place);

// For KMS v2: 32 random bytes, then AES-GCM with the key that HKDF-Expand (SHA-256) derives from
// the seed and those bytes.
inline constexpr size_t kSeedBytes = 32;
std::string NewSeed();
std::unique_ptr<const ValueCipher> MakeSeededAesGcm(std::string seed);

}  // namespace pintle::crypto
