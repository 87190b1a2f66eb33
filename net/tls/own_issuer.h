// The CA that issued a certificate, as the only one to trust.
//
// cert-manager writes the root of the chain to ca.crt, and the intermediate CAs to tls.crt. The
// root may also vouch for other issuers, whose certificates must get no access. Blocks; any thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace pintle::net {

// As PEM: the certificates in either file whose key has signed the first one of `cert_file`.
// INVALID_ARGUMENT: there is none.
absl::StatusOr<std::string> ReadOwnIssuer(const std::string& cert_file, const std::string& ca_file);

}  // namespace pintle::net
