// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::crypto {

std::string Sha256(std::string_view bytes);  // 32 bytes
// For protocols that require it. Empty if OpenSSL is configured without it.
std::string Md5(std::string_view bytes);

}  // namespace pintle::crypto
