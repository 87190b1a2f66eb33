// Warns before a client certificate expires, since afterwards every request fails with 401 and no
// reason. Any thread; reads the file at each call, so a renewed certificate ends the warning.
#pragma once

#include <optional>
#include <string>

#include "absl/time/time.h"

namespace pintle::client {

// A line for the log once the certificate in the PEM file has less than 30 days and less than a
// third of its lifetime left. Nothing if the file holds no certificate: TLS reports that.
std::optional<std::string> CertificateExpiryWarning(const std::string& file, absl::Time now);

}  // namespace pintle::client
