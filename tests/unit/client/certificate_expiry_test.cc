#include "client/certificate_expiry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/tls/certificates.h"
#include "net/tls/memory_file.h"

namespace pintle::client {
namespace {

// The warning on `day` of a certificate that is valid for `days` from 2030-01-01.
std::string ExpiryWarningOn(int day, int days) {
  const absl::Time start = absl::FromCivil(absl::CivilDay(2030, 1, 1), absl::UTCTimeZone());
  const auto pair = net::MakeCertificate(
      {.common_name = "a", .not_before = start, .not_after = start + absl::Hours(24 * days)},
      nullptr);
  const auto file = net::MemoryFile::Of(pair.value().certificate);
  return CertificateExpiryWarning(file->path(), start + absl::Hours(24 * day)).value_or("");
}

TEST(CertificateExpiry, WarnsInTheLastThirtyDaysAndAfterwards) {
  EXPECT_EQ(ExpiryWarningOn(334, 365), "");
  EXPECT_THAT(ExpiryWarningOn(336, 365), ::testing::HasSubstr("expires at 2031-01-01T00:00:00Z"));
  EXPECT_THAT(ExpiryWarningOn(366, 365), ::testing::HasSubstr("expired at 2031-01-01T00:00:00Z"));
}

TEST(CertificateExpiry, WarnsOfAShortLivedCertificateInItsLastThird) {
  EXPECT_EQ(ExpiryWarningOn(5, 9), "");
  EXPECT_THAT(ExpiryWarningOn(7, 9), ::testing::HasSubstr("expires at"));
}

TEST(CertificateExpiry, IsSilentWithoutACertificate) {
  EXPECT_EQ(CertificateExpiryWarning("", absl::UnixEpoch()), std::nullopt);
}

}  // namespace
}  // namespace pintle::client
