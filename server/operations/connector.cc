#include "server/operations/connector.h"

#include <utility>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/keyring/member_certificates.h"

namespace pintle::server::operations {
namespace {

net::TlsOptions ForDialing(const net::TlsOptions& own, bool self_signed) {
  const bool separate = !own.client_cert_file.empty();
  return {.cert_file = separate ? own.client_cert_file : own.cert_file,
          .key_file = separate ? own.client_key_file : own.key_file,
          .trusted_ca_file = own.trusted_ca_file,
          .verify_server = !self_signed || !own.cert_file.empty()};
}

}  // namespace

absl::StatusOr<Connector> Connector::Create(const Settings& settings, const ClientFlags& flags) {
  const Config& config = settings.config;
  Connector connector;
  net::TlsOptions peer = ForDialing(config.peer_tls, config.peer_auto_tls);
  PINTLE_RETURN_IF_ERROR(connector.UseKeyring(settings, keyring::kMemberCommonName, peer));
  PINTLE_ASSIGN_OR_RETURN(connector.peer_tls_,
                          net::TlsPolicy::Create(std::move(peer), [](auto, auto) {}));

  // With --client-cert-auth, the certificate's name is the etcd user.
  net::TlsOptions client = ForDialing(config.client_tls, config.client_auto_tls);
  PINTLE_RETURN_IF_ERROR(connector.UseKeyring(settings, "root", client));
  net::ClientTlsFlags& tls = connector.client_tls_ = flags.tls;
  tls.skip_verify = tls.skip_verify || !client.verify_server;
  if (tls.ca_file.empty()) tls.ca_file = client.trusted_ca_file;
  if (tls.cert_file.empty() && !client.trusted_ca_file.empty()) {
    tls.cert_file = client.cert_file;
    tls.key_file = client.key_file;
  }
  PINTLE_ASSIGN_OR_RETURN(connector.credentials_,
                          backup::CredentialsOf(flags.user, flags.password));
  return connector;
}

absl::StatusOr<net::Endpoint> Connector::ClientEndpoint(const std::string& url) const {
  PINTLE_ASSIGN_OR_RETURN(
      std::vector<net::Endpoint> endpoints,
      net::ParseEndpoints(url, url.starts_with("http:") ? net::ClientTlsFlags{} : client_tls_));
  return std::move(endpoints.front());
}

absl::Status Connector::UseKeyring(const Settings& settings, const std::string& name,
                                   net::TlsOptions& own) {
  // The member's own files may be missing, or expired after a long outage.
  if (!settings.keyring || !keyring::IsMemberCertificate(own.cert_file)) return absl::OkStatus();
  const absl::Time now = absl::Now();
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          net::MakeCertificate({.common_name = name,
                                                .server = false,
                                                .not_before = now - absl::Minutes(5),
                                                .not_after = now + absl::Hours(24)},
                                               &settings.keyring->current.etcd_authority));
  const auto keep = [this](const std::string& pem, std::string& path) {
    const std::shared_ptr<net::MemoryFile>& file = files_.emplace_back(net::MemoryFile::Of(pem));
    if (file == nullptr) return absl::ResourceExhaustedError("cannot create a file in memory");
    path = file->path();
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(keep(pair.certificate, own.cert_file));
  PINTLE_RETURN_IF_ERROR(keep(pair.key, own.key_file));
  return keep(settings.keyring->Bundle(&keyring::Secrets::etcd_authority), own.trusted_ca_file);
}

}  // namespace pintle::server::operations
