#include "server/cli/past/member_credentials.h"

#include <pwd.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "server/archive/bucket/aws_profile.h"
#include "server/archive/bucket/location.h"
#include "server/process/startup/proc.h"

namespace pintle::server::cli {
namespace {

constexpr uid_t kNobodysUid = 65534;

struct MemberEnvironment {
  std::vector<std::string> variables;
  uid_t user = kNobodysUid;
};

MemberEnvironment EnvironmentOfProcess(pid_t pid) {
  MemberEnvironment found{ProcList(pid, "environ")};
  const std::string label = "\nUid:\t";
  const std::string status = ProcText(pid, "status");
  const size_t at = status.find(label);
  // The root of a container is not this machine's.
  if (at == std::string::npos || !IsSameFile("/", ProcPath(pid, "root"))) return found;
  const std::string users = status.substr(at + label.size());
  if (uid_t user = 0; absl::SimpleAtoi(users.substr(0, users.find('\t')), &user)) found.user = user;
  return found;
}

// nullopt: the member is stopped, and is started from some shell.
std::optional<MemberEnvironment> EnvironmentOfMember(const Installation& member) {
  if (member.process != nullptr) return EnvironmentOfProcess(member.process->pid);
  if (const auto process = MemberProcess::Find(member.config.data_dir); process.ok())
    return EnvironmentOfProcess(process->pid);
  if (member.supervisor == nullptr) return std::nullopt;
  // As systemd sets them.
  MemberEnvironment found{{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  if (const passwd* user = getpwnam(member.launch.user.c_str())) {
    found.user = user->pw_uid;
    found.variables.push_back(absl::StrCat("HOME=", user->pw_dir));
  }
  std::ranges::copy(member.launch.environment, std::back_inserter(found.variables));
  return found;
}

// It says how to reach the bucket, apart from the endpoint.
bool IsAwsAddressVariable(const std::string& variable) {
  return absl::EndsWithIgnoreCase(variable.substr(0, variable.find('=')), "_proxy") ||
         variable.starts_with("AWS_REGION=") || variable.starts_with("AWS_DEFAULT_REGION=") ||
         variable.starts_with("AWS_CA_BUNDLE=");
}

bool NamesAwsCredentials(const std::vector<std::string>& variables) {
  return !archive::FirstVariableIn(variables,
                                   {"AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_CONFIG_FILE",
                                    "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE"})
              .empty();
}

}  // namespace

void AddMemberCredentials(const Installation& member, bool is_own, PastSource& source) {
  if (archive::DirectoryOf(source.from)) return;
  const bool has_flag = !source.credentials_file.empty();
  if (!has_flag) source.credentials_file = member.config.archive.credentials_file;
  const std::string& file = source.credentials_file;
  if (!has_flag && !file.empty() && !archive::AwsProfile::Read(file, source.environment).ok()) {
    std::erase_if(source.environment,
                  [](const std::string& each) { return each.starts_with("AWS_PROFILE="); });
  }
  const std::optional<MemberEnvironment> own = EnvironmentOfMember(member);
  if (!own) return;
  if (!has_flag && !file.empty()) source.settings_owner = own->user;  // whoever's variables apply

  const std::vector<std::string> shell = source.environment;
  // A new machine's member may have none yet.
  const bool has_settings = !member.config.archive.credentials_file.empty() ||
                            archive::AwsProfile::Read("", own->variables).ok();
  const bool uses_own = has_settings && !has_flag && (is_own || !NamesAwsCredentials(shell));
  if (uses_own) {
    source.environment = own->variables;
    source.settings_owner = own->user;
  }
  // The flag may name a copy of the member's file.
  if (const std::string profile = archive::VariableIn(own->variables, "AWS_PROFILE");
      has_flag && !profile.empty() && archive::VariableIn(shell, "AWS_PROFILE").empty())
    source.environment.push_back("AWS_PROFILE=" + profile);
  // A token goes only to the STS of whoever supplied it. AWS_ENDPOINT_URL names both services.
  const auto add_endpoint = [&](const std::vector<std::string>& variables, const char* name) {
    const std::string url = archive::FirstVariableIn(variables, {name, "AWS_ENDPOINT_URL"});
    if (!url.empty()) source.environment.push_back(absl::StrCat(name, "=", url));
  };
  std::erase_if(source.environment, [](const std::string& each) {
    return IsAwsAddressVariable(each) || each.starts_with("AWS_ENDPOINT_URL");
  });
  add_endpoint(uses_own || (!has_flag && !file.empty()) ? own->variables : shell,
               "AWS_ENDPOINT_URL_STS");
  const auto add_address = [&](const std::vector<std::string>& variables) {
    std::ranges::copy_if(variables, std::back_inserter(source.environment), IsAwsAddressVariable);
    add_endpoint(variables, "AWS_ENDPOINT_URL_S3");
  };
  if (is_own && !has_settings) add_address(shell);
  add_address(own->variables);
  if (!is_own) add_address(shell);
}

}  // namespace pintle::server::cli
