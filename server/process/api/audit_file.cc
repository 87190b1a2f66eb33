#include "server/process/api/audit_file.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/monotonic_clock.h"
#include "server/process/logging/logging.h"

namespace pintle::server {
namespace {

constexpr absl::Duration kTellEvery = absl::Minutes(1);

}  // namespace

absl::StatusOr<std::shared_ptr<AuditFile>> AuditFile::Open(const std::string& path,
                                                           LogRotation rotation) {
  if (path == "-") return std::shared_ptr<AuditFile>(new AuditFile(nullptr));
  auto file = RotatingFile::Open(path, rotation);
  if (file == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("--api-audit-log-path=", path, ": ", std::strerror(errno)));
  }
  return std::shared_ptr<AuditFile>(new AuditFile(std::move(file)));
}

void AuditFile::Write(const std::string& line) {
  const std::string whole = line + "\n";
  const std::lock_guard lock(mutex_);
  const bool written = file_ == nullptr
                           ? std::fwrite(whole.data(), 1, whole.size(), stdout) == whole.size() &&
                                 std::fflush(stdout) == 0
                           : file_->Append(whole);
  ++events;
  if (!written) ++lost_events;
  if (written && lost_ > 0) {
    Log(spdlog::level::warn, "audit logging has resumed", {{"lost-lines", lost_}});
    lost_ = 0;
    told_ = absl::InfinitePast();
  }
  if (written) return;
  const int why = errno;
  ++lost_;
  if (base::MonotonicNow() - told_ < kTellEvery) return;
  told_ = base::MonotonicNow();
  Log(spdlog::level::err, "cannot write the audit log; requests are still served",
      {{"error", std::string(std::strerror(why))}, {"lost-lines", lost_}});
}

}  // namespace pintle::server
