// CertificateMetrics: when this member's certificates and CAs expire, as `pintle status` reports
// it. Any thread.
#pragma once

#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/admin/page.h"
#include "server/cli/host/machine_report.h"
#include "server/config/config.h"

namespace pintle::server {

class CertificateMetrics {
 public:
  // Reads the files at most once a minute, however often it is scraped.
  void AddTo(const Config& config, admin::Page& page);

 private:
  base::Mutex mutex_;
  absl::Time read_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  std::vector<cli::CertificateReport> certificates_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server
