// HMAC (RFC 2104). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::crypto {

std::string HmacSha256(std::string_view key, std::string_view bytes);  // 32 bytes

}  // namespace pintle::crypto
