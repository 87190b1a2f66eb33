#include "base/crypto/hmac.h"

#include <openssl/hmac.h>

#include "base/check.h"
#include "base/crypto/bytes.h"

namespace pintle::crypto {

std::string HmacSha256(std::string_view key, std::string_view bytes) {
  std::string out(32, '\0');
  PINTLE_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), Bytes(bytes),
                    bytes.size(), Bytes(out), nullptr) != nullptr,
               "hashing failed");
  return out;
}

}  // namespace pintle::crypto
