#include "server/cli/upgrade/member_check.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error_list.h"
#include "base/status_macros.h"
#include "server/cli/past/scratch.h"
#include "server/etcd/auth/auth_jwt.h"
#include "server/kube/kube_face.h"
#include "server/process/api/api_options.h"
#include "server/process/api/encryption_file.h"
#include "server/process/keyring/member_certificates.h"
#include "server/process/startup/archiving.h"
#include "server/process/startup/founding.h"
#include "server/process/startup/keyring_check.h"
#include "server/process/startup/known_data.h"
#include "server/process/startup/tls_policies.h"

namespace pintle::server::cli {
namespace {

// A unit may have been edited since its process started. A static pod restarts when it is edited.
absl::StatusOr<Launch> NextLaunchOf(const Installation& member) {
  const bool has_unit =
      member.supervisor != nullptr && member.supervisor->name().ends_with(".service");
  if (has_unit) return member.supervisor->ReadLaunch();
  Launch launch = member.launch;
  if (member.process == nullptr) return launch;
  launch.directory = member.process->Resolve(".");
  const std::string flag = "--api-flags-from=";
  for (std::string& argument : launch.arguments) {
    if (argument.starts_with(flag))
      argument = flag + member.process->Resolve(argument.substr(flag.size()));
  }
  return launch;
}

// The start writes certificates into the data directory, and creates the audit log.
Config WritingInto(const Scratch& scratch, Config config) {
  config.data_dir = scratch.PathOf("data");
  config.api.audit_log_path.clear();
  for (std::string* path : FileSettingsOf(config)) {
    if (!config.keyring.empty() && keyring::IsMemberCertificate(*path))
      *path = keyring::CertificateFolder(config.data_dir) + path->substr(path->rfind('/'));
  }
  return config;
}

// The files that the settings name only indirectly may also exist in its container alone.
void ResolveIndirectPaths(const MemberProcess& process, Config& config) {
  std::vector<std::string> options = absl::StrSplit(config.auth_token, ',');
  for (std::string& option : options) {
    for (const std::string name : {"priv-key=", "pub-key="}) {
      if (option.starts_with(name)) option = name + process.Resolve(option.substr(name.size()));
    }
  }
  config.auth_token = absl::StrJoin(options, ",");
  const std::string directory = absl::StrCat("/proc/", process.pid);
  std::error_code error;
  const bool shares_mounts =
      std::filesystem::equivalent("/proc/self/ns/mnt", directory + "/ns/mnt", error);
  if (!error && !shares_mounts && config.api.host_paths.empty())
    config.api.host_paths[""] = directory + "/root";
}

}  // namespace

absl::Status ReviewSettings(Installation& member) {
  PINTLE_ASSIGN_OR_RETURN(member.launch, NextLaunchOf(member));
  const std::string& directory = member.launch.directory;
  // systemd creates a unit's directory at its first start.
  if (!directory.empty() && chdir(directory.c_str()) != 0 && errno != ENOENT)
    return absl::ErrnoToStatus(errno, "cannot enter the member's directory " + directory);
  ReviewedCommandLine reviewed =
      ReviewCommandLine(member.launch.arguments, member.launch.environment);
  const std::string path = reviewed.invocation.config.keyring;
  const absl::StatusOr<keyring::Keyring> keys =
      keyring::ReadKeyring(member.process == nullptr ? path : member.process->Resolve(path));
  member.keyring = keys.ok() ? std::optional(*keys) : std::nullopt;
  if (keys.ok())
    reviewed = ReviewCommandLine(member.launch.arguments, member.launch.environment, &*keys);
  member.config = std::move(reviewed.invocation.config);
  member.config_file = member.config.file;
  if (member.process != nullptr) {
    ResolvePathsIn(*member.process, member.config);
    ResolveIndirectPaths(*member.process, member.config);
  }
  return reviewed.errors;
}

absl::Status ReviewFiles(const Installation& member) {
  // Its error has been reported, and each certificate that it implies would be missing.
  if (!member.config.keyring.empty() && !member.keyring) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> scratch, Scratch::Create());
  const Config config = WritingInto(*scratch, member.config);
  const ApiConfig& api = config.api;
  absl::Status errors = KeepCertificates(config);
  base::AddErrors(errors, MakeTlsPolicies(config).status());
  base::AddErrors(errors,
                  EncryptionFile::Open(api.encryption_provider_config, api.host_paths).status());
  base::AddErrors(errors, PrepareArchiving(member.config, member.launch.environment).status());
  base::AddErrors(errors, CheckNoDataIsMissed(member.config, Surroundings::OfThisProcess()));
  // Existing data has passed this check at an earlier start, and may be in use.
  if (WouldFoundCluster(member.config)) {
    const absl::Status fits = CheckKeyringFitsData(member.config);
    base::AddErrors(errors, fits.ok() ? CheckInitialCluster(member.config) : fits);
  }
  base::AddErrors(errors, etcd::Jwt::FromFlag(config.auth_token).status());
  if (config.api_listen_urls.empty()) return errors;
  kube::KubeOptions options;
  base::AddErrors(errors, SetKubeOptions(config, options));
  base::AddErrors(errors, kube::KubeFace::Check(options));
  return errors;
}

}  // namespace pintle::server::cli
