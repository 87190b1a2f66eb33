#include "server/startup/encryption_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/logging/logging.h"

namespace pintle::server {
namespace {

constexpr size_t kMostConfigBytes = size_t{1} << 20;

absl::Status About(const std::string& path, absl::StatusCode code, std::string_view why) {
  return {code, absl::StrCat("--api-encryption-provider-config=", path, ": ", std::string(why))};
}

absl::StatusOr<std::string> ReadConfig(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kMostConfigBytes, '\0');
  if (!file.read(text.data(), static_cast<std::streamsize>(text.size())) && !file.eof())
    return About(path, absl::StatusCode::kFailedPrecondition, std::strerror(errno));
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() == kMostConfigBytes)
    return About(path, absl::StatusCode::kFailedPrecondition, "too large");
  return text;
}

absl::StatusOr<kube::EncryptionRules> ParseConfig(const std::string& path,
                                                  const std::string& text) {
  absl::StatusOr<kube::EncryptionRules> rules = kube::EncryptionRules::Parse(text);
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

EncryptionFile::EncryptionFile(std::string path, kube::EncryptionRules rules)
    : path_(std::move(path)), encryption_(std::make_shared<kube::Encryption>(std::move(rules))) {}

absl::StatusOr<std::shared_ptr<EncryptionFile>> EncryptionFile::Open(const std::string& path) {
  if (path.empty()) return std::shared_ptr<EncryptionFile>();
  PINTLE_ASSIGN_OR_RETURN(const std::string text, ReadConfig(path));
  PINTLE_ASSIGN_OR_RETURN(kube::EncryptionRules rules, ParseConfig(path, text));
  WarnOfReaders(path);
  return std::shared_ptr<EncryptionFile>(new EncryptionFile(path, std::move(rules)));
}

absl::Status EncryptionFile::Reload() {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, ReadConfig(path_));
  PINTLE_ASSIGN_OR_RETURN(kube::EncryptionRules rules, ParseConfig(path_, text));
  encryption_->Replace(std::move(rules));
  WarnOfReaders(path_);
  return absl::OkStatus();
}

}  // namespace pintle::server
