// Connector: the credentials with which a command reaches members, and the clients that use them.
//
// With a keyring, certificates are issued for this run and never written to disk. Otherwise the
// member's own files are used, as etcd's gateway does. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/client/endpoint.h"
#include "server/cli/client/client.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

// etcdctl's flags, which take precedence on the client port.
struct ClientFlags {
  net::ClientTlsFlags tls;
  std::string user;
  std::string password;
  bool trusts_only_issuer = false;
};

class Connector {
 public:
  static absl::StatusOr<Connector> ForMember(const Installation& installation,
                                             const ClientFlags& flags);
  // With the flags alone, as etcdctl connects.
  static absl::StatusOr<Connector> ForFlags(const ClientFlags& flags);
  // For the Kubernetes API.
  static absl::StatusOr<Connector> ForApi(const keyring::Keyring& keyring, const std::string& user,
                                          std::vector<std::string> groups, absl::Duration lifetime);

  absl::StatusOr<std::shared_ptr<Client>> Connect(const std::string& url) const;
  // Drops peer_tls(), so that a survey uses the client ports. Logs in at one of `urls` if that is
  // needed, since a learner takes only a token. From then on, Connect rejects another URL
  // that lacks TLS if one of `urls` has it, or that is local if none of them is.
  void UseClientPorts(const std::vector<std::string>& urls);
  // ForMember only.
  const std::shared_ptr<net::TlsPolicy>& peer_tls() const { return peer_tls_; }

 private:
  // Replaces the files of `own`, if they are made from the keyring, with a certificate for `name`.
  absl::Status UseKeyring(const Installation& installation, const std::string& name,
                          net::TlsOptions& own);
  absl::Status KeepFilesOfProcess(net::TlsOptions& own);
  // Replaces `ca_file` with the issuer of `cert_file`.
  absl::Status KeepOwnIssuer(const std::string& cert_file, std::string& ca_file);
  // Sets `path` to a file in memory.
  absl::Status Keep(const std::string& pem, std::string& path);

  MemoryFiles files_;
  std::shared_ptr<net::TlsPolicy> peer_tls_;
  net::ClientTlsFlags client_tls_;
  std::optional<Credentials> credentials_;
  std::string token_;
  std::vector<std::string> given_urls_;
  bool needs_tls_ = false;
  bool is_elsewhere_ = false;
};

// Where a client on this machine reaches the member.
std::string LocalClientUrl(const Config& config);

}  // namespace pintle::server::cli
