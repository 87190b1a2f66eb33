// AwsProfile: the settings that hold or name the credentials for S3, from AWS's credentials and
// config files or from the environment. A plain value. Errors hold no secrets.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::archive {

// `environment`: "NAME=value" strings, of which a later one overrides an earlier one.
std::string VariableIn(const std::vector<std::string>& environment, std::string_view name);
// The first of them that is not empty.
std::string FirstVariableIn(const std::vector<std::string>& environment,
                            std::initializer_list<const char*> names);

struct AwsProfile {
  struct Setting {
    std::string value;
    std::string file{};  // empty: the environment
  };

  // From the first of: `file`; AWS_ACCESS_KEY_ID and its companions; AWS_WEB_IDENTITY_TOKEN_FILE
  // and its companions; the shared credentials and config files. It has a key with its secret, or
  // else a web identity, or else a credential_process. Blocks.
  static absl::StatusOr<AwsProfile> Read(const std::string& file,
                                         const std::vector<std::string>& environment);

  // Empty: not set.
  std::string Get(const std::string& name) const;
  bool HasKey() const;
  bool HasWebIdentity() const { return !Get("web_identity_token_file").empty(); }

  std::map<std::string, Setting> settings;  // by lowercase name, without "aws_"
};

}  // namespace pintle::server::archive
