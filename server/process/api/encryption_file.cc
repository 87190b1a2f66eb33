#include "server/process/api/encryption_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "server/process/logging/logging.h"

namespace pintle::server {
namespace {

constexpr size_t kMostConfigBytes = size_t{1} << 20;

absl::Status About(const std::string& path, absl::StatusCode code, std::string_view why) {
  return {code, absl::StrCat("--api-encryption-provider-config=", path, ": ", std::string(why))};
}

absl::StatusOr<kube::EncryptionRules> ParseConfig(const std::string& path,
                                                  std::shared_ptr<kube::KmsPlugins> kms,
                                                  const HostPaths& host_paths) {
  const absl::StatusOr<std::string> text = base::ReadTextFile(path, kMostConfigBytes);
  if (!text.ok())
    return About(path, absl::StatusCode::kFailedPrecondition, std::string(text.status().message()));
  absl::StatusOr<kube::EncryptionRules> rules =
      kube::EncryptionRules::Parse(*text, std::move(kms), host_paths);
  if (!rules.ok()) return About(path, rules.status().code(), std::string(rules.status().message()));
  return rules;
}

void WarnOfReaders(const std::string& path) {
  struct stat facts {};
  if (stat(path.c_str(), &facts) != 0 || (facts.st_mode & S_IROTH) == 0) return;
  Log(spdlog::level::warn,
      "the encryption configuration file, which contains keys, is world-readable",
      {{"file", path}});
}

}  // namespace

EncryptionFile::EncryptionFile(std::string path, HostPaths host_paths, kube::EncryptionRules rules)
    : path_(std::move(path)),
      host_paths_(std::move(host_paths)),
      encryption_(std::make_shared<kube::Encryption>(std::move(rules))) {}

absl::StatusOr<std::shared_ptr<EncryptionFile>> EncryptionFile::Open(const std::string& path,
                                                                     const HostPaths& host_paths) {
  if (path.empty()) return std::shared_ptr<EncryptionFile>();
  PINTLE_ASSIGN_OR_RETURN(kube::EncryptionRules rules,
                          ParseConfig(path, std::make_shared<kube::KmsPlugins>(), host_paths));
  WarnOfReaders(path);
  return std::shared_ptr<EncryptionFile>(new EncryptionFile(path, host_paths, std::move(rules)));
}

void EncryptionFile::PrepareWrites() {
  encryption_->kms().PollOnly(encryption_->rules()->kms_plugins());
}

absl::Status EncryptionFile::Reload() {
  const kube::Encryption::RulesPtr current = encryption_->rules();
  PINTLE_ASSIGN_OR_RETURN(kube::EncryptionRules rules,
                          ParseConfig(path_, current->kms(), host_paths_));
  std::vector<kube::KmsPlugin*> both = current->kms_plugins();
  both.insert(both.end(), rules.kms_plugins().begin(), rules.kms_plugins().end());
  encryption_->kms().PollOnly(both);
  for (kube::KmsPlugin* plugin : rules.kms_plugins()) {
    const absl::Status health = plugin->CheckHealth();
    if (!health.ok() && std::ranges::count(current->kms_plugins(), plugin) == 0)
      return About(path_, absl::StatusCode::kUnavailable, std::string(health.message()));
  }
  encryption_->Replace(std::move(rules));
  PrepareWrites();
  WarnOfReaders(path_);
  return absl::OkStatus();
}

}  // namespace pintle::server
