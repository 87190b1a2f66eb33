// TlsPolicies: from the configuration to the policies of a member: one for whatever etcd's clients
// see, one for the other members, and one for users of the Kubernetes API.
//
// Reads the files, makes certificates for --auto-tls in <data-dir>/fixtures, and says in the log
// what of the configuration does not go together. Errors are etcd's, one line.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "net/tls/tls_policy.h"
#include "server/process/config/config.h"

namespace pintle::server {

struct TlsPolicies {
  std::shared_ptr<net::TlsPolicy> clients;  // null: no URL asks for TLS
  std::shared_ptr<net::TlsPolicy> peers;    // null: nor does any peer URL
  std::shared_ptr<net::TlsPolicy> api;      // for users of the API; may be the first
};

absl::StatusOr<TlsPolicies> MakeTlsPolicies(const Config& config);
// Replaces the certificates of --auto-tls and --peer-auto-tls if they have expired.
absl::Status RenewSelfSigned(const Config& config);
// Reads only the API's files, and creates none.
absl::Status CheckApiTls(const Config& config);

}  // namespace pintle::server
