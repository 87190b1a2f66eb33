#include "client/certificate_expiry.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "client/config_file.h"
#include "net/tls/certificates.h"
#include "object/times.h"

namespace pintle::client {

std::optional<std::string> CertificateExpiryWarning(const std::string& file, absl::Time now) {
  constexpr absl::Duration kMaxNotice = absl::Hours(24 * 30);
  const std::string pem = ReadConfigFile(file).value_or("");
  const absl::Time end = net::EndOf(pem);
  if (end == absl::InfinitePast()) return std::nullopt;
  // Short-lived certificates, which something else renews, would otherwise always be reported.
  if (end - now >= std::min(kMaxNotice, (end - net::BeginningOf(pem)) / 3)) return std::nullopt;
  return absl::StrCat("the client certificate ", end < now ? "expired" : "expires", " at ",
                      Rfc3339Seconds(end), ": issue a new one and restart this process");
}

}  // namespace pintle::client
