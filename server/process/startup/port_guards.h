// The combinations of settings that would open a port which a keyring has closed. They are
// rejected at the start and not while the settings are parsed, so that commands can still find a
// running member of an earlier release that has them. Reads the CA files.
#pragma once

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

// Once the keyring's certificates exist. FAILED_PRECONDITION, with all errors (base/error_list.h).
absl::Status CheckKeyringPorts(const Config& config);

}  // namespace pintle::server
