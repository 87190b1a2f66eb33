// Connector: the credentials with which a command reaches the members' peer and client ports.
//
// With a keyring, certificates are issued for this run and never written to disk. Otherwise the
// member's own files are used. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/client/endpoint.h"
#include "net/tls/memory_file.h"
#include "server/backup/credentials.h"
#include "server/operations/settings.h"

namespace pintle::server::operations {

// etcdctl's flags, which take precedence on the client port.
struct ClientFlags {
  net::ClientTlsFlags tls;
  std::string user;
  std::string password;
};

class Connector {
 public:
  static absl::StatusOr<Connector> Create(const Settings& settings, const ClientFlags& flags);

  net::TlsPolicy* peer_tls() const { return peer_tls_.get(); }
  absl::StatusOr<net::Endpoint> ClientEndpoint(const std::string& url) const;
  const std::optional<backup::Credentials>& credentials() const { return credentials_; }

 private:
  // Replaces the files of `own`, if they are made from the keyring, with a certificate for `name`.
  absl::Status UseKeyring(const Settings& settings, const std::string& name, net::TlsOptions& own);

  std::vector<std::shared_ptr<net::MemoryFile>> files_;
  std::shared_ptr<net::TlsPolicy> peer_tls_;
  net::ClientTlsFlags client_tls_;
  std::optional<backup::Credentials> credentials_;
};

}  // namespace pintle::server::operations
