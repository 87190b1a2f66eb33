// SavedCertificate: a client's certificate as bytes, so that another server can verify it later
// against its own CA files. It proves nothing by itself: the caller must know that the client once
// showed it in a handshake. Threads: any.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/io/peer_identity.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {

struct SavedCertificate {
  std::vector<std::string> chain;  // DER; the client's own comes first
  std::string address;             // the client's, without its port
};

// nullopt: the certificate is not from a handshake.
std::optional<SavedCertificate> SaveCertificate(const ClientCertificate& certificate);

// As if the client had just shown it to a listener with `policy`; `refusal` holds the verdict.
// Null: it is malformed, or such a listener asks for no certificates.
std::shared_ptr<const ClientCertificate> RestoreCertificate(const SavedCertificate& saved,
                                                            std::shared_ptr<TlsPolicy> policy);

}  // namespace pintle::net
