#include "base/crypto/digest.h"

#include <openssl/evp.h>

#include "base/check.h"
#include "base/crypto/bytes.h"

namespace pintle::crypto {

std::string Sha256(std::string_view bytes) {
  // With EVP_sha256(), each call would look the method up, which takes longer than hashing a token.
  static const EVP_MD* const method = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  PINTLE_CHECK(method != nullptr, "OpenSSL has no SHA-256");
  std::string out(32, '\0');
  const int done = EVP_Digest(bytes.data(), bytes.size(), Bytes(out), nullptr, method, nullptr);
  PINTLE_CHECK(done == 1, "hashing failed");
  return out;
}

std::string Md5(std::string_view bytes) {
  std::string out(16, '\0');
  return EVP_Digest(bytes.data(), bytes.size(), Bytes(out), nullptr, EVP_md5(), nullptr) == 1 ? out
                                                                                              : "";
}

}  // namespace pintle::crypto
