#include "base/crypto/sealed.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include "base/check.h"
#include "base/crypto/bytes.h"
#include "base/crypto/openssl_pointer.h"

namespace pintle::crypto {
namespace {

using Cipher = OpensslPointer<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free>;

constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;

std::string Random(size_t size) {
  std::string bytes(size, '\0');
  PINTLE_CHECK(RAND_bytes(Bytes(bytes), static_cast<int>(size)) == 1,
               "random number generation failed");
  return bytes;
}

}  // namespace

std::string NewSealingKey() { return Random(kSealingKeyBytes); }

// nonce, tag, ciphertext
std::string Seal(std::string_view key, std::string_view context, std::string_view bytes) {
  PINTLE_CHECK(key.size() == kSealingKeyBytes, "wrong key length");
  std::string out = Random(kNonceBytes);
  out.resize(kNonceBytes + kTagBytes + bytes.size());
  const Cipher cipher(EVP_CIPHER_CTX_new());
  int size = 0;
  const bool sealed =
      EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, Bytes(key), Bytes(out)) == 1 &&
      EVP_EncryptUpdate(cipher.get(), nullptr, &size, Bytes(context),
                        static_cast<int>(context.size())) == 1 &&
      EVP_EncryptUpdate(cipher.get(), Bytes(out) + kNonceBytes + kTagBytes, &size, Bytes(bytes),
                        static_cast<int>(bytes.size())) == 1 &&
      EVP_EncryptFinal_ex(cipher.get(), nullptr, &size) == 1 &&
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes,
                          Bytes(out) + kNonceBytes) == 1;
  PINTLE_CHECK(sealed, "encryption failed");
  return out;
}

std::optional<std::string> Unseal(std::string_view key, std::string_view context,
                                  std::string_view sealed) {
  if (key.size() != kSealingKeyBytes || sealed.size() < kNonceBytes + kTagBytes)
    return std::nullopt;
  std::string tag(sealed.substr(kNonceBytes, kTagBytes));
  const std::string_view secret = sealed.substr(kNonceBytes + kTagBytes);
  std::string out(secret.size(), '\0');
  const Cipher cipher(EVP_CIPHER_CTX_new());
  int size = 0;
  const bool good =
      EVP_DecryptInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, Bytes(key), Bytes(sealed)) ==
          1 &&
      EVP_DecryptUpdate(cipher.get(), nullptr, &size, Bytes(context),
                        static_cast<int>(context.size())) == 1 &&
      EVP_DecryptUpdate(cipher.get(), Bytes(out), &size, Bytes(secret),
                        static_cast<int>(secret.size())) == 1 &&
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) == 1 &&
      EVP_DecryptFinal_ex(cipher.get(), nullptr, &size) == 1;
  if (!good) return std::nullopt;
  return out;
}

}  // namespace pintle::crypto
