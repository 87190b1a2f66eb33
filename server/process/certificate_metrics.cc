#include "server/process/certificate_metrics.h"

#include <optional>
#include <utility>

#include "base/monotonic_clock.h"
#include "base/small_file.h"
#include "net/tls/certificates.h"
#include "server/process/keyring/keyring.h"
#include "server/process/keyring/member_certificates.h"

namespace pintle::server {

std::vector<CertificateReport> ExamineCertificates(const Config& config,
                                                   const std::optional<keyring::Keyring>& keys) {
  using Renewal = CertificateReport::Renewal;
  std::vector<CertificateReport> found;
  const auto add = [&found](const std::string& name, const std::string& pem, Renewal renewal) {
    const absl::Time expires = net::EndOf(pem);
    if (expires != absl::InfinitePast()) found.push_back({name, expires, renewal});
  };
  if (keys) {
    add("etcd CA", keys->current.etcd_authority.certificate, Renewal::kByRotation);
    add("Kubernetes CA", keys->current.kubernetes_authority.certificate, Renewal::kByRotation);
  }
  for (const auto& [port, tls] : std::vector<std::pair<std::string, const net::TlsOptions*>>{
           {"client port", &config.client_tls},
           {"peer port", &config.peer_tls},
           {"API port", &config.api.tls}}) {
    const bool issued = keyring::IsMemberCertificate(tls->cert_file);
    add(port + " certificate", base::ReadOrEmpty(tls->cert_file),
        issued ? Renewal::kByMember : Renewal::kByOperator);
    if (!issued) add(port + " CA", base::ReadOrEmpty(tls->trusted_ca_file), Renewal::kByOperator);
  }
  return found;
}

void CertificateMetrics::AddTo(const Config& config, metrics::Page& page) {
  const base::MutexLock lock(mutex_);
  if (const absl::Time now = base::MonotonicNow(); now - read_at_ >= absl::Minutes(1)) {
    read_at_ = now;
    std::optional<keyring::Keyring> keys;
    if (auto read = keyring::ReadKeyring(config.keyring); read.ok()) keys = *std::move(read);
    certificates_ = ExamineCertificates(config, keys);
  }
  for (const CertificateReport& certificate : certificates_) {
    page.Gauge("pintle_certificate_expiration_timestamp_seconds",
               "When one of this member's certificates or CAs expires.",
               static_cast<double>(absl::ToUnixSeconds(certificate.expires)),
               {{"certificate", certificate.name}});
  }
}

}  // namespace pintle::server
