// CertificateRequest: whom somebody wants a certificate for (PKCS #10, RFC 2986).
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::crypto {

struct CertificateRequest {
  std::string common_name;                 // a user's name
  std::vector<std::string> organizations;  // the user's groups
};

// INVALID_ARGUMENT for all but one PEM block of that type: who signs it may otherwise read another
// one than who allowed it.
absl::StatusOr<CertificateRequest> ReadCertificateRequest(std::string_view pem);

// That the first PEM block is a request, signed with the key in it. INVALID_ARGUMENT otherwise.
absl::Status VerifyCertificateRequest(std::string_view pem);

}  // namespace pintle::crypto
