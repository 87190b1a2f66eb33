// Credentials for S3, from a file or the environment. No metadata service is ever asked.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::archive {

struct S3Credentials {
  std::string key_id;
  std::string secret;
  std::string session_token;
};

// `environment`: "NAME=value" strings.
std::string VariableIn(const std::vector<std::string>& environment, std::string_view name);

// From the first of: `file`, AWS_ACCESS_KEY_ID and its companions, AWS_SHARED_CREDENTIALS_FILE. A
// file has AWS's INI format; its profile is AWS_PROFILE or "default". Errors hold no secrets.
absl::StatusOr<S3Credentials> ReadS3Credentials(const std::string& file,
                                                const std::vector<std::string>& environment);

}  // namespace pintle::server::archive
