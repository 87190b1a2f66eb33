// Text as OpenSSL wants it. Private to crypto/.
#pragma once

#include <string>
#include <string_view>

namespace pintle::crypto {

inline const unsigned char* Bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
inline unsigned char* Bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace pintle::crypto
