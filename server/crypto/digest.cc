#include "server/crypto/digest.h"

#include <openssl/evp.h>

#include "base/check.h"
#include "server/crypto/bytes.h"

namespace pintle::server::crypto {

std::string Sha256(std::string_view bytes) {
  std::string out(32, '\0');
  const int done =
      EVP_Digest(bytes.data(), bytes.size(), Bytes(out), nullptr, EVP_sha256(), nullptr);
  PINTLE_CHECK(done == 1, "hashing failed");
  return out;
}

}  // namespace pintle::server::crypto
