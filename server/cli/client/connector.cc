#include "server/cli/client/connector.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/system_cas.h"
#include "net/tls/expiring_clients.h"
#include "net/tls/own_issuer.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/host/local_address.h"
#include "server/process/config/api_urls.h"
#include "server/process/keyring/member_certificates.h"

namespace pintle::server::cli {
namespace {

net::TlsOptions ForDialing(const net::TlsOptions& own, bool self_signed) {
  const bool separate = !own.client_cert_file.empty();
  return {.cert_file = separate ? own.client_cert_file : own.cert_file,
          .key_file = separate ? own.client_key_file : own.key_file,
          .trusted_ca_file = own.trusted_ca_file,
          .verify_server = !self_signed || !own.cert_file.empty()};
}

bool IsMachineLocalEndpoint(const net::Endpoint& at) {
  return !at.socket_path.empty() || IsMachineLocal(at.host);
}

}  // namespace

absl::StatusOr<Connector> Connector::ForFlags(const ClientFlags& flags) {
  Connector connector;
  connector.client_tls_ = flags.tls;
  if (flags.trusts_only_issuer) {
    PINTLE_RETURN_IF_ERROR(
        connector.KeepOwnIssuer(flags.tls.cert_file, connector.client_tls_.ca_file));
  }
  PINTLE_ASSIGN_OR_RETURN(connector.credentials_, CredentialsOf(flags.user, flags.password));
  return connector;
}

absl::StatusOr<Connector> Connector::ForMember(const Installation& installation,
                                               const ClientFlags& flags) {
  const Config& config = installation.config;
  PINTLE_ASSIGN_OR_RETURN(Connector connector, ForFlags(flags));
  net::TlsOptions peer = ForDialing(config.peer_tls, config.peer_auto_tls);
  PINTLE_RETURN_IF_ERROR(connector.UseKeyring(installation, keyring::kMemberCommonName, peer));
  if (config.peer_tls.trusts_only_issuer)
    PINTLE_RETURN_IF_ERROR(
        connector.KeepOwnIssuer(config.peer_tls.cert_file, peer.trusted_ca_file));
  PINTLE_RETURN_IF_ERROR(connector.KeepFilesOfProcess(peer));
  PINTLE_ASSIGN_OR_RETURN(connector.peer_tls_,
                          net::TlsPolicy::Create(std::move(peer), [](auto, auto) {}));

  // With --client-cert-auth, the certificate's name is the etcd user.
  net::TlsOptions client = ForDialing(config.client_tls, config.client_auto_tls);
  PINTLE_RETURN_IF_ERROR(connector.UseKeyring(installation, "root", client));
  if (config.client_tls.trusts_only_issuer)
    PINTLE_RETURN_IF_ERROR(
        connector.KeepOwnIssuer(config.client_tls.cert_file, client.trusted_ca_file));
  PINTLE_RETURN_IF_ERROR(connector.KeepFilesOfProcess(client));
  net::ClientTlsFlags& tls = connector.client_tls_;
  tls.skip_verify = tls.skip_verify || !client.verify_server;
  if (tls.ca_file.empty()) tls.ca_file = client.trusted_ca_file;
  if (tls.cert_file.empty() && !client.trusted_ca_file.empty()) {
    tls.cert_file = client.cert_file;
    tls.key_file = client.key_file;
  }
  return connector;
}

absl::StatusOr<Connector> Connector::ForApi(const keyring::Keyring& keyring,
                                            const std::string& user,
                                            std::vector<std::string> groups,
                                            absl::Duration lifetime) {
  groups.emplace_back(net::kOneRunOrganization);
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          keyring::MakeClientCertificate(keyring.newest().kubernetes_authority,
                                                         user, groups, lifetime, absl::Now()));
  Connector connector;
  net::ClientTlsFlags& tls = connector.client_tls_;
  PINTLE_RETURN_IF_ERROR(connector.Keep(pair.certificate, tls.cert_file));
  PINTLE_RETURN_IF_ERROR(connector.Keep(pair.key, tls.key_file));
  PINTLE_RETURN_IF_ERROR(
      connector.Keep(keyring.Bundle(&keyring::Secrets::kubernetes_authority), tls.ca_file));
  return connector;
}

absl::StatusOr<std::shared_ptr<Client>> Connector::Connect(const std::string& url) const {
  PINTLE_ASSIGN_OR_RETURN(std::vector<net::Endpoint> endpoints,
                          net::ParseEndpoints(url, client_tls_));
  // Whoever listens there would get the token or the password.
  if (std::ranges::count(given_urls_, url) == 0) {
    if (needs_tls_ && endpoints.front().tls == nullptr)
      return absl::FailedPreconditionError("not asked, since it lacks TLS: use --endpoints");
    if (is_elsewhere_ && IsMachineLocalEndpoint(endpoints.front()))
      return absl::FailedPreconditionError("not asked, since it is local: use --endpoints");
  }
  auto client = std::make_shared<Client>(std::move(endpoints.front()), credentials_, files_);
  client->set_token(token_);
  return client;
}

void Connector::UseClientPorts(const std::vector<std::string>& urls) {
  peer_tls_ = nullptr;
  given_urls_ = urls;
  is_elsewhere_ = true;
  for (const std::string& url : urls) {
    const auto client = Connect(url);
    if (!client.ok()) continue;
    if ((*client)->endpoint().tls != nullptr) needs_tls_ = true;
    if (IsMachineLocalEndpoint((*client)->endpoint())) is_elsewhere_ = false;
    if (credentials_ && token_.empty() && (*client)->MemberStatus().ok())
      token_ = (*client)->token();
  }
}

absl::Status Connector::UseKeyring(const Installation& installation, const std::string& name,
                                   net::TlsOptions& own) {
  // The member's own files may be missing, or expired after a long outage.
  const std::optional<keyring::Keyring>& keyring = installation.keyring;
  const bool has_own_certificate = !keyring::IsMemberCertificate(own.cert_file);
  if (!keyring || (has_own_certificate && !keyring::IsMemberCertificate(own.trusted_ca_file)))
    return absl::OkStatus();
  std::string cas = keyring->Bundle(&keyring::Secrets::etcd_authority);
  // The keyring's CA admits the clients, but has not issued the certificate that the port presents.
  if (has_own_certificate) {
    absl::StrAppend(&cas, "\n", base::ReadOrEmpty(own.cert_file), "\n",
                    base::ReadOrEmpty(base::SystemCaBundle()));
  }
  const absl::Time now = absl::Now();
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          net::MakeCertificate({.common_name = name,
                                                .organizations = {net::kOneRunOrganization},
                                                .server = false,
                                                .not_before = now - absl::Minutes(5),
                                                .not_after = now + absl::Hours(24)},
                                               &keyring->current.etcd_authority));
  PINTLE_RETURN_IF_ERROR(Keep(pair.certificate, own.cert_file));
  PINTLE_RETURN_IF_ERROR(Keep(pair.key, own.key_file));
  return Keep(cas, own.trusted_ca_file);
}

// A path through /proc ends with the member's process, which the command may stop.
absl::Status Connector::KeepFilesOfProcess(net::TlsOptions& own) {
  for (std::string* path : {&own.cert_file, &own.key_file, &own.trusted_ca_file}) {
    if (!path->starts_with("/proc/")) continue;
    if (const absl::StatusOr<std::string> pem = base::ReadSmallFile(*path); pem.ok())
      PINTLE_RETURN_IF_ERROR(Keep(*pem, *path));
  }
  return absl::OkStatus();
}

absl::Status Connector::KeepOwnIssuer(const std::string& cert_file, std::string& ca_file) {
  PINTLE_ASSIGN_OR_RETURN(const std::string issuer, net::ReadOwnIssuer(cert_file, ca_file));
  return Keep(issuer, ca_file);
}

absl::Status Connector::Keep(const std::string& pem, std::string& path) {
  const std::shared_ptr<net::MemoryFile>& file = files_.emplace_back(net::MemoryFile::Of(pem));
  if (file == nullptr) return absl::ResourceExhaustedError("cannot create a file in memory");
  path = file->path();
  return absl::OkStatus();
}

std::string LocalClientUrl(const Config& config) {
  for (const Url& url : config.listen_client_urls) {
    const bool loopback =
        url.host == "0.0.0.0" || url.host == "127.0.0.1" || url.host == "localhost";
    if (loopback && !url.tls()) return absl::StrCat("http://127.0.0.1:", url.port);
  }
  return config.advertise_client_urls.front();
}

}  // namespace pintle::server::cli
