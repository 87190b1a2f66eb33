// CertificateMetrics: when this member's certificates and CAs expire, as `pintle status` reports
// it. Any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/metrics/page.h"
#include "server/process/config/config.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server {

struct CertificateReport {
  enum class Renewal : uint8_t { kByOperator, kByMember, kByRotation };
  std::string name;
  absl::Time expires;
  Renewal renewal = Renewal::kByOperator;
};

// What cannot be read is left out.
std::vector<CertificateReport> ExamineCertificates(const Config& config,
                                                   const std::optional<keyring::Keyring>& keys);

class CertificateMetrics {
 public:
  // Reads the files at most once a minute, however often it is scraped.
  void AddTo(const Config& config, metrics::Page& page);

 private:
  base::Mutex mutex_;
  absl::Time read_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  std::vector<CertificateReport> certificates_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server
