#include "server/archive/bucket/aws_profile.h"

#include <unistd.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/setting_lines.h"

namespace pintle::server::archive {
namespace {

// By name. "" has the lines before any section.
using AwsSections = std::map<std::string, AwsProfile>;

// Without quotes and a comment. '#' and ';' may be part of a password, unless they follow a space.
std::string BareAwsValue(std::string text) {
  absl::StripAsciiWhitespace(&text);
  if (text.starts_with('"') || text.starts_with('\'')) {
    const size_t end = text.find(text.front(), 1);
    if (end != std::string::npos && text.find_first_not_of(" \t#;", end + 1) != end + 1)
      return text.substr(1, end - 1);
  }
  if (text.starts_with("# ") || text.starts_with("; ")) return "";
  for (const char* comment : {" #", "\t#", " ;", "\t;"}) text = text.substr(0, text.find(comment));
  return std::string(absl::StripAsciiWhitespace(text));
}

std::string AwsSectionName(const std::string& line) {
  std::string name = BareAwsValue(line.substr(1, line.find(']') - 1));
  if (name.starts_with("profile ") || name.starts_with("profile\t"))
    name = BareAwsValue(name.substr(name.find_first_of(" \t")));
  return name;
}

// AWS's console also offers credentials as commands for sh, cmd and PowerShell.
std::string AwsSettingName(const std::string& text) {
  std::string name = absl::AsciiStrToLower(BareAwsValue(text));
  absl::RemoveExtraAsciiWhitespace(&name);
  for (const std::string_view prefix : {"export ", "export\t", "set ", "$env:", "aws_"}) {
    if (name.starts_with(prefix)) name.erase(0, prefix.size());
  }
  if (name == "security_token") return "session_token";
  return name == "default_region" ? "region" : name;
}

absl::StatusOr<AwsSections> ReadAwsSections(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadSettingLines(path));
  AwsSections sections;
  std::string section;
  std::string service;  // a line such as "s3 =" begins one's settings
  for (const std::string& line : lines) {
    if (line.starts_with('[')) {
      section = AwsSectionName(line);
      service.clear();
    }
    const size_t separator = line.find_first_of(line.starts_with('$') ? "=" : "=:");
    if (line.find_first_of("[#;") == 0 || separator == std::string::npos) continue;
    std::string name = AwsSettingName(line.substr(0, separator));
    const std::string value = line.substr(separator + 1);
    const bool has_services = section.starts_with("services ");
    if (BareAwsValue(value).empty() && (has_services || name == "s3" || name == "s3api"))
      service = has_services ? name : "s3";
    if (name == "endpoint_url" && !service.empty()) name = absl::StrCat(service, ".", name);
    // The quotes of a command belong to its words.
    sections[section].settings[name] = {name == "credential_process" ? value : BareAwsValue(value),
                                        path};
  }
  return sections;
}

// Adds what `profile` lacks.
void MergeAwsSettings(AwsProfile section, AwsProfile& profile) {
  if (profile.HasKey()) section.settings.erase("session_token");  // it belongs to another key
  profile.settings.merge(section.settings);
}

void MergeAwsSection(AwsSections& sections, const std::string& wanted, AwsProfile& profile) {
  const bool is_default = wanted.empty() || wanted == "default";
  const bool has_headers = sections.size() > sections.count("");
  MergeAwsSettings(sections[is_default ? "default" : wanted], profile);
  const AwsProfile& services = sections["services " + profile.Get("services")];
  for (const char* name : {"s3.endpoint_url", "sts.endpoint_url"}) {
    if (!services.Get(name).empty()) profile.settings[name] = services.settings.at(name);
  }
  if (!is_default && has_headers) return;
  for (auto& [name, section] : sections) {
    if (name.empty() || absl::EqualsIgnoreCase(name, "default")) MergeAwsSettings(section, profile);
  }
}

std::vector<std::string> SharedAwsFiles(const std::vector<std::string>& environment) {
  const std::string home = VariableIn(environment, "HOME");
  std::vector<std::string> paths;
  std::vector<std::string> missing;
  for (const auto& [variable, name] : {std::pair("AWS_SHARED_CREDENTIALS_FILE", "credentials"),
                                       std::pair("AWS_CONFIG_FILE", "config")}) {
    std::string named = VariableIn(environment, variable);
    if (named.starts_with("~/")) named.replace(0, 1, home);
    const std::string path =
        named.empty() && !home.empty() ? absl::StrCat(home, "/.aws/", name) : named;
    if (access(path.c_str(), R_OK) == 0) {
      paths.push_back(path);
    } else if (!named.empty()) {
      missing.push_back(path);
    }
  }
  return paths.empty() ? missing : paths;  // reading it says what is wrong
}

absl::StatusOr<AwsProfile> CheckedAwsProfile(AwsProfile profile, const std::string& source) {
  if (!profile.HasKey() && profile.HasWebIdentity() && profile.Get("role_arn").empty())
    return absl::FailedPreconditionError(source + " has a web identity token, but no role ARN");
  if (profile.HasKey() || profile.HasWebIdentity() || !profile.Get("credential_process").empty())
    return profile;
  for (const char* name : {"role_arn", "sso_session", "sso_start_url"}) {
    if (profile.Get(name).empty()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(source, " uses ", name, ", which needs a credential_process"));
  }
  return base::WithAdvice(
      absl::FailedPreconditionError(source + " has no credentials for the archive's bucket"),
      "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --archive-credentials-file a file "
      "with the lines `aws_access_key_id = ...` and `aws_secret_access_key = ...`. AWS_PROFILE "
      "chooses among a file's profiles.");
}

// The variables' credentials replace those of `profile`, whose other settings stay.
absl::StatusOr<AwsProfile> AwsProfileOfVariables(const std::vector<std::string>& environment,
                                                 AwsProfile profile = {}) {
  for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"})
    profile.settings[AwsSettingName(name)] = {VariableIn(environment, name)};
  // Half a key is a mistake, which a role must not hide.
  if (profile.Get("access_key_id").empty() &&
      !VariableIn(environment, "AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
    for (const char* name :
         {"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN", "AWS_ROLE_SESSION_NAME"})
      profile.settings[AwsSettingName(name)] = {VariableIn(environment, name)};
  }
  return CheckedAwsProfile(std::move(profile), "the environment");
}

}  // namespace

std::string VariableIn(const std::vector<std::string>& environment, std::string_view name) {
  const std::string prefix = std::string(name) + "=";
  std::string value;
  for (const std::string& variable : environment) {
    if (variable.starts_with(prefix)) value = variable.substr(prefix.size());
  }
  absl::StripAsciiWhitespace(&value);  // a Secret that was made with echo ends with a line break
  return value;
}

std::string FirstVariableIn(const std::vector<std::string>& environment,
                            std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (std::string value = VariableIn(environment, name); !value.empty()) return value;
  }
  return "";
}

absl::StatusOr<AwsProfile> AwsProfile::Read(const std::string& file,
                                            const std::vector<std::string>& environment) {
  if (file.empty() && !VariableIn(environment, "AWS_ACCESS_KEY_ID").empty())
    return AwsProfileOfVariables(environment);
  const bool has_identity =
      file.empty() && !VariableIn(environment, "AWS_WEB_IDENTITY_TOKEN_FILE").empty();
  const auto paths = file.empty() ? SharedAwsFiles(environment) : std::vector<std::string>{file};
  std::string wanted = VariableIn(environment, "AWS_PROFILE");
  AwsProfile profile;
  for (const std::string& path : paths) {
    if (has_identity && access(path.c_str(), R_OK) != 0) continue;
    PINTLE_ASSIGN_OR_RETURN(AwsSections sections, ReadAwsSections(path));
    if (!file.empty() && wanted.empty() && sections.size() == 1) wanted = sections.begin()->first;
    MergeAwsSection(sections, wanted, profile);
  }
  if (has_identity || paths.empty()) return AwsProfileOfVariables(environment, std::move(profile));
  return CheckedAwsProfile(
      std::move(profile),
      absl::StrCat("the profile [", wanted.empty() ? "default" : wanted, "] of ", paths.front()));
}

std::string AwsProfile::Get(const std::string& name) const {
  const auto found = settings.find(name);
  return found == settings.end() ? "" : found->second.value;
}

bool AwsProfile::HasKey() const {
  return !Get("access_key_id").empty() && !Get("secret_access_key").empty();
}

}  // namespace pintle::server::archive
