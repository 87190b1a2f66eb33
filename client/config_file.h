// Reads tokens, certificates and the like, up to kMaxConfigFileBytes. Any thread. Errors name the
// file.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "base/text_file.h"
#include "client/cluster_config.h"

namespace pintle::client {

// Without outer whitespace.
inline absl::StatusOr<std::string> ReadConfigFile(const std::string& path) {
  const absl::StatusOr<std::string> text = base::ReadTextFile(path, kMaxConfigFileBytes);
  if (!text.ok()) return absl::FailedPreconditionError(text.status().message());
  return std::string(absl::StripAsciiWhitespace(*text));
}

}  // namespace pintle::client
