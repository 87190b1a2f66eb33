#include "server/archive/bucket/s3_credentials.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/setting_lines.h"

namespace pintle::server::archive {
namespace {

S3Credentials ParseProfile(const std::vector<std::string>& lines, const std::string& profile) {
  S3Credentials found;
  bool is_wanted = profile == "default";  // also the lines before any section
  for (const std::string& line : lines) {
    if (line.starts_with('[')) is_wanted = line.starts_with(absl::StrCat("[", profile, "]"));
    const size_t equals = line.find('=');
    if (!is_wanted || equals == std::string::npos) continue;
    const std::string name =
        absl::AsciiStrToLower(absl::StripAsciiWhitespace(line.substr(0, equals)));
    const std::string value(absl::StripAsciiWhitespace(line.substr(equals + 1)));
    if (name == "aws_access_key_id") found.key_id = value;
    if (name == "aws_secret_access_key") found.secret = value;
    if (name == "aws_session_token") found.session_token = value;
  }
  return found;
}

// They become headers. A Secret that was made with echo ends with a line break.
absl::StatusOr<S3Credentials> CheckedCredentials(S3Credentials credentials,
                                                 const std::string& source) {
  for (std::string* part : {&credentials.key_id, &credentials.secret, &credentials.session_token}) {
    absl::StripAsciiWhitespace(part);
    if (std::ranges::any_of(*part, absl::ascii_iscntrl))
      return absl::FailedPreconditionError(source + " has a control character in a credential");
  }
  if (!credentials.key_id.empty() && !credentials.secret.empty()) return credentials;
  return base::WithAdvice(
      absl::FailedPreconditionError(source + " has no credentials for the archive's bucket"),
      "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --archive-credentials-file a file "
      "with the lines `aws_access_key_id = ...` and `aws_secret_access_key = ...`.");
}

}  // namespace

std::string VariableIn(const std::vector<std::string>& environment, std::string_view name) {
  const std::string prefix = std::string(name) + "=";
  for (const std::string& variable : environment) {
    if (variable.starts_with(prefix)) return variable.substr(prefix.size());
  }
  return "";
}

absl::StatusOr<S3Credentials> ReadS3Credentials(const std::string& file,
                                                const std::vector<std::string>& environment) {
  const std::string key_id = VariableIn(environment, "AWS_ACCESS_KEY_ID");
  std::string path = file;
  if (path.empty() && key_id.empty()) path = VariableIn(environment, "AWS_SHARED_CREDENTIALS_FILE");
  if (path.empty()) {
    return CheckedCredentials({key_id, VariableIn(environment, "AWS_SECRET_ACCESS_KEY"),
                               VariableIn(environment, "AWS_SESSION_TOKEN")},
                              "the environment");
  }
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadSettingLines(path));
  std::string profile = VariableIn(environment, "AWS_PROFILE");
  if (profile.empty()) profile = "default";
  return CheckedCredentials(ParseProfile(lines, profile),
                            absl::StrCat("the profile [", profile, "] of ", path));
}

}  // namespace pintle::server::archive
