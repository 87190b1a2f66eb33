// AuditFile: where the façade's audit lines go (kube/audit/audit.h). When they cannot be written,
// the server goes on, and its log says so, and how many were lost.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/kube/audit/audit.h"
#include "server/process/logging/rotating_file.h"

namespace pintle::server {

class AuditFile final : public kube::AuditSink {
 public:
  // "-": the standard output.
  static absl::StatusOr<std::shared_ptr<AuditFile>> Open(const std::string& path,
                                                         LogRotation rotation);
  void Write(const std::string& line) override;

 private:
  explicit AuditFile(std::unique_ptr<RotatingFile> file) : file_(std::move(file)) {}

  std::mutex mutex_;
  const std::unique_ptr<RotatingFile> file_;  // null: the standard output
  int64_t lost_ = 0;                          // since the last one that was written
  absl::Time told_ = absl::InfinitePast();
};

}  // namespace pintle::server
