// Checks that a certificate and a private key belong together. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::crypto {

// Empty if they do; otherwise the error of Go's tls.X509KeyPair.
std::string KeyPairProblem(std::string_view certificate_pem, std::string_view key_pem);

}  // namespace pintle::crypto
