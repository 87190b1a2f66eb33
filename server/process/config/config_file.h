// The YAML file behind --config-file: keys are flags' names, TLS sits in two maps.
//
// A file with only etcd's keys is read as etcd reads it: an unknown key is ignored, and of a
// repeated one the last counts. Both are errors once a key is Pintle's own or near one
// (config_keys.h).
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

// The largest file that is read; what is bigger is no configuration.
inline constexpr size_t kMostConfigFileBytes = size_t{1} << 20;

// Reads and applies. Errors: INVALID_ARGUMENT, one line with the file's name; UNIMPLEMENTED as for
// flags.
absl::Status ApplyConfigFile(Config& config, const std::string& path);
// The same for the bytes of such a file; `path` is for messages.
absl::Status ApplyConfigText(Config& config, const std::string& text, const std::string& path);

}  // namespace pintle::server
