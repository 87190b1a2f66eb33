#include "server/certificate_metrics.h"

#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "server/keyring/keyring.h"

namespace pintle::server {

void CertificateMetrics::AddTo(const Config& config, admin::Page& page) {
  const base::MutexLock lock(mutex_);
  if (const absl::Time now = absl::Now(); absl::AbsDuration(now - read_at_) >= absl::Minutes(1)) {
    read_at_ = now;
    std::optional<keyring::Keyring> keys;
    if (auto read = keyring::ReadKeyring(config.keyring); read.ok()) keys = *std::move(read);
    certificates_ = cli::ExamineCertificates(config, keys);
  }
  for (const cli::CertificateReport& certificate : certificates_) {
    page.Gauge("pintle_certificate_expiration_timestamp_seconds",
               "When one of this member's certificates or CAs expires.",
               static_cast<double>(absl::ToUnixSeconds(certificate.expires)),
               {{"certificate", certificate.name}});
  }
}

}  // namespace pintle::server
