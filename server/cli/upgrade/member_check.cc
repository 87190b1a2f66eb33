#include "server/cli/upgrade/member_check.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "base/error_list.h"
#include "base/status_macros.h"
#include "server/cli/past/scratch.h"
#include "server/etcd/auth/auth_jwt.h"
#include "server/keyring/member_certificates.h"
#include "server/kube/kube_face.h"
#include "server/startup/api_options.h"
#include "server/startup/archiving.h"
#include "server/startup/encryption_file.h"
#include "server/startup/founding.h"
#include "server/startup/keyring_check.h"
#include "server/startup/tls_policies.h"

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

}  // namespace

absl::Status ReviewSettings(Installation& member) {
  PINTLE_ASSIGN_OR_RETURN(member.launch, NextLaunchOf(member));
  const std::string& directory = member.launch.directory;
  // systemd creates a unit's directory at its first start.
  if (!directory.empty() && chdir(directory.c_str()) != 0 && errno != ENOENT)
    return absl::ErrnoToStatus(errno, "cannot enter the member's directory " + directory);
  ReviewedCommandLine reviewed =
      ReviewCommandLine(member.launch.arguments, member.launch.environment);
  member.config = std::move(reviewed.invocation.config);
  member.config_file = std::move(reviewed.invocation.config_file);
  if (member.process != nullptr) ResolvePathsIn(*member.process, member.config);
  const absl::StatusOr<keyring::Keyring> keys = keyring::ReadKeyring(member.config.keyring);
  member.keyring = keys.ok() ? std::optional(*keys) : std::nullopt;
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
  // Existing data has passed this check at an earlier start, and may be in use.
  if (WouldFoundCluster(member.config))
    base::AddErrors(errors, CheckKeyringFitsData(member.config));
  base::AddErrors(errors, etcd::Jwt::FromFlag(config.auth_token).status());
  if (config.api_listen_urls.empty()) return errors;
  kube::KubeOptions options;
  base::AddErrors(errors, SetKubeOptions(config, options));
  base::AddErrors(errors, kube::KubeFace::Check(options));
  return errors;
}

}  // namespace pintle::server::cli
