#include "client/cluster_config.h"

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "client/config_file.h"
#include "client/exec_plugin.h"
#include "object/kubeconfig.h"

namespace pintle::client {
namespace {

// With the scheme's port where the URL has none.
absl::StatusOr<std::string> ServerUrlOf(const std::string& url) {
  const std::string about = absl::StrCat("the kubeconfig's server '", url, "'");
  if (!url.starts_with("https://") && !url.starts_with("http://"))
    return absl::InvalidArgumentError(about + " must begin with https:// or http://");
  if (url.find('/', url.find("//") + 2) < url.size() - 1)
    return absl::UnimplementedError(about + ": a URL with a path is not supported");
  PINTLE_ASSIGN_OR_RETURN(
      const base::Address address,
      base::ParseAddress(url, {.final_slash = true, .loose_host_port = true, .no_port = true}));
  return absl::StrCat(address.scheme(), "://", address.text());
}

std::string EnvironmentVariable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Empty: the pod's configuration applies.
absl::StatusOr<std::vector<std::string>> DefaultKubeconfigs() {
  if (const std::string list = EnvironmentVariable("KUBECONFIG"); !list.empty()) {
    std::vector<std::string> files = absl::StrSplit(list, ':', absl::SkipEmpty());
    std::erase_if(files, [](const std::string& file) {  // kubectl skips these, too
      std::error_code error;
      return !std::filesystem::exists(file, error) && !error;
    });
    if (!files.empty()) return files;
    return absl::FailedPreconditionError(absl::StrCat("KUBECONFIG: no such file: ", list));
  }
  if (!EnvironmentVariable("KUBERNETES_SERVICE_HOST").empty()) return std::vector<std::string>();
  return std::vector{EnvironmentVariable("HOME") + "/.kube/config"};
}

absl::StatusOr<Kubeconfig> ReadKubeconfigs(const std::vector<std::string>& files,
                                           const std::string& context) {
  std::vector<KubeconfigFile> texts;
  for (const std::string& file : files) {
    absl::StatusOr<std::string> text = base::ReadTextFile(file, kMaxConfigFileBytes);
    if (!text.ok()) return absl::FailedPreconditionError(text.status().message());
    std::error_code ignored;
    const auto directory = std::filesystem::absolute(file, ignored).parent_path();
    texts.push_back(
        {file, *std::move(text), [directory](const auto& name) { return directory / name; }});
  }
  return ParseKubeconfig(texts, context);
}

absl::StatusOr<ClusterConfig> ClusterConfigOf(const Kubeconfig& read) {
  // Ignoring one could send requests elsewhere, or as another user.
  for (const Kubeconfig::Problem& problem : read.problems) {
    if (problem.field != "exec") return problem.status;
  }
  std::shared_ptr<ClusterConfig::Exec> exec;
  if (read.exec && read.server.starts_with("https://"))
    exec = std::make_shared<ClusterConfig::Exec>(ClusterConfig::Exec{*read.exec, read.server});
  PINTLE_ASSIGN_OR_RETURN(const std::string server, ServerUrlOf(read.server));
  return ClusterConfig{
      .servers = {server},
      .name_space = read.name_space.empty() ? "default" : read.name_space,
      .certificate_authority = {read.certificate_authority.data, read.certificate_authority.file},
      .tls_server_name = read.tls_server_name,
      .insecure_skip_tls_verify = read.insecure_skip_tls_verify,
      .client_certificate = {read.client_certificate.data, read.client_certificate.file},
      .client_key = {read.client_key.data, read.client_key.file},
      .token = read.token,
      .token_file = read.token_file,
      .exec = exec};
}

}  // namespace

absl::StatusOr<ClusterConfig> LoadKubeconfig(const std::vector<std::string>& files,
                                             const std::string& context) {
  PINTLE_ASSIGN_OR_RETURN(const Kubeconfig read, ReadKubeconfigs(files, context));
  return ClusterConfigOf(read);
}

absl::StatusOr<ClusterConfig> LoadInClusterConfig(const std::string& directory) {
  std::string host = EnvironmentVariable("KUBERNETES_SERVICE_HOST");
  const std::string port = EnvironmentVariable("KUBERNETES_SERVICE_PORT");
  if (host.empty() || port.empty()) {
    return absl::FailedPreconditionError(
        "not running in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be set");
  }
  if (host.find(':') != std::string::npos) host = absl::StrCat("[", host, "]");
  ClusterConfig config;
  config.servers = {absl::StrCat("https://", host, ":", port)};
  config.certificate_authority.file = directory + "/ca.crt";
  config.token_file = directory + "/token";
  PINTLE_ASSIGN_OR_RETURN(config.name_space, ReadConfigFile(directory + "/namespace"));
  return config;
}

absl::StatusOr<ClusterConfig> LoadDefaultConfig() {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> files, DefaultKubeconfigs());
  return files.empty() ? LoadInClusterConfig() : LoadKubeconfig(files);
}

}  // namespace pintle::client
