#include "net/tls/tls_self_signed.h"

#include <filesystem>

#include "absl/time/clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/io/concat.h"
#include "net/tls/certificates.h"
#include "net/tls/private_file.h"

namespace pintle::net {
namespace {

constexpr absl::Duration kYear = absl::Hours(365 * 24);

bool StillGood(const std::string& cert_path, const std::string& key_path) {
  std::error_code ignored;
  if (!std::filesystem::exists(key_path, ignored)) return false;
  const std::string certificate = base::ReadOrEmpty(cert_path);
  const absl::Time now = absl::Now();
  return EndOf(certificate) > now;
}

}  // namespace

absl::Status MakeSelfSignedPair(const std::string& folder, const std::vector<std::string>& hosts,
                                int64_t validity_years) {
  const std::string cert_path = folder + "/cert.pem";
  const std::string key_path = folder + "/key.pem";
  if (StillGood(cert_path, key_path)) return absl::OkStatus();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return absl::FailedPreconditionError(Concat(folder, ": ", error.message()));
  const absl::Time now = absl::Now();
  // It must stay valid if the clock is ahead, and is then corrected.
  PINTLE_ASSIGN_OR_RETURN(const CertifiedKey made,
                          MakeCertificate({.common_name = "",
                                           .organizations = {"pintle"},
                                           .hosts = hosts,
                                           .not_before = absl::UnixEpoch(),
                                           .not_after = now + validity_years * kYear},
                                          nullptr));
  PINTLE_RETURN_IF_ERROR(WritePrivately(key_path, made.key));
  return WritePrivately(cert_path, made.certificate);
}

}  // namespace pintle::net
