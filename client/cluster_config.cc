#include "client/cluster_config.h"

#include <yaml-cpp/yaml.h>

#include <cstdlib>
#include <filesystem>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "client/config_file.h"

namespace pintle::client {
namespace {

// A kubeconfig, or one of its clusters, contexts or users.
struct Section {
  const YAML::Node node;
  const std::string file;

  bool Has(const char* key) const {
    if (!node.IsMap()) return false;
    const YAML::Node value = node[key];
    if (!value || value.IsNull()) return false;
    return value.IsScalar() ? !value.Scalar().empty() : value.size() > 0;
  }
  std::string Text(const char* key) const { return Has(key) ? node[key].as<std::string>() : ""; }
  std::string Path(const char* key) const {
    if (!Has(key)) return "";
    return (std::filesystem::path(file).parent_path() / Text(key)).string();
  }
};

// Runs code that reads YAML of `file`: yaml-cpp throws for bad syntax and unexpected types.
template <typename Read>
auto CatchYamlErrors(const std::string& file, const Read& read) -> decltype(read()) {
  try {
    return read();
  } catch (const YAML::Exception& error) {
    const std::string line = error.mark.is_null() ? "" : absl::StrCat(":", error.mark.line + 1);
    return absl::InvalidArgumentError(absl::StrCat(file, line, ": ", error.msg));
  }
}

absl::StatusOr<Section> ReadKubeconfigFile(const std::string& file) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, ReadConfigFile(file));
  std::error_code ignored;
  const std::string absolute = std::filesystem::absolute(file, ignored).string();
  return CatchYamlErrors(file, [&]() -> absl::StatusOr<Section> {
    return Section{YAML::Load(text), absolute};
  });
}

// `kind`: "cluster", "context" or "user".
absl::StatusOr<Section> FindSection(const std::vector<Section>& files, const std::string& kind,
                                    const std::string& name) {
  const std::string list = kind + "s";
  for (const Section& file : files) {
    auto found = CatchYamlErrors(file.file, [&]() -> absl::StatusOr<Section> {
      if (!file.Has(list.c_str())) return absl::NotFoundError("");
      for (const YAML::Node& item : file.node[list]) {
        const Section entry{item, file.file};
        if (entry.Text("name") != name) continue;
        return Section{entry.Has(kind.c_str()) ? item[kind] : YAML::Node(), file.file};
      }
      return absl::NotFoundError("");
    });
    if (!absl::IsNotFound(found.status())) return found;
  }
  return absl::InvalidArgumentError(absl::StrCat("the kubeconfig has no ", kind, " '", name, "'"));
}

// Ignoring one of these would send requests elsewhere, or as another user.
absl::Status RejectUnsupported(const Section& section, std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (!section.Has(key)) continue;
    return absl::UnimplementedError(absl::StrCat(section.file, ": ", key, " is not supported"));
  }
  return absl::OkStatus();
}

absl::Status ReadPem(const Section& section, const char* key, Pem& pem) {
  const std::string data_key = absl::StrCat(key, "-data");
  pem.file = section.Path(key);
  if (absl::Base64Unescape(section.Text(data_key.c_str()), &pem.data)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(section.file, ": ", data_key, " is not base64"));
}

// With the scheme's port where the URL has none.
absl::StatusOr<std::string> ReadServerUrl(const Section& cluster) {
  std::string url = cluster.Text("server");
  const bool tls = url.starts_with("https://");
  if (!tls && !url.starts_with("http://")) {
    return absl::InvalidArgumentError(
        absl::StrCat(cluster.file, ": server '", url, "' must begin with https:// or http://"));
  }
  const size_t host = url.find("//") + 2;
  if (url.size() > host && url.ends_with('/')) url.pop_back();
  if (url.find('/', host) != std::string::npos) {
    return absl::UnimplementedError(
        absl::StrCat(cluster.file, ": a server URL with a path is not supported"));
  }
  if (url.ends_with(']') || url.find(':', host) == std::string::npos) url += tls ? ":443" : ":80";
  return url;
}

absl::Status ReadCluster(const Section& cluster, ClusterConfig& config) {
  PINTLE_RETURN_IF_ERROR(RejectUnsupported(cluster, {"proxy-url"}));
  PINTLE_ASSIGN_OR_RETURN(std::string url, ReadServerUrl(cluster));
  config.servers = {std::move(url)};
  config.tls_server_name = cluster.Text("tls-server-name");
  config.insecure_skip_tls_verify = cluster.Has("insecure-skip-tls-verify") &&
                                    cluster.node["insecure-skip-tls-verify"].as<bool>();
  return ReadPem(cluster, "certificate-authority", config.certificate_authority);
}

absl::Status ReadUser(const Section& user, ClusterConfig& config) {
  PINTLE_RETURN_IF_ERROR(RejectUnsupported(user, {"exec", "auth-provider", "username", "password",
                                                  "as", "as-uid", "as-groups", "as-user-extra"}));
  config.token = user.Text("token");
  config.token_file = user.Path("tokenFile");
  PINTLE_RETURN_IF_ERROR(ReadPem(user, "client-certificate", config.client_certificate));
  return ReadPem(user, "client-key", config.client_key);
}

absl::StatusOr<std::string> TextOf(const Section& section, const char* key) {
  return CatchYamlErrors(section.file,
                         [&]() -> absl::StatusOr<std::string> { return section.Text(key); });
}

std::string EnvironmentVariable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

absl::StatusOr<ClusterConfig> LoadKubeconfig(const std::vector<std::string>& files,
                                             const std::string& context) {
  std::vector<Section> parsed;
  std::string context_name = context;
  for (const std::string& file : files) {
    PINTLE_ASSIGN_OR_RETURN(const Section root, ReadKubeconfigFile(file));
    PINTLE_ASSIGN_OR_RETURN(const std::string current, TextOf(root, "current-context"));
    if (context_name.empty()) context_name = current;
    parsed.push_back(root);
  }
  if (context_name.empty()) {
    return absl::InvalidArgumentError("the kubeconfig has no current-context");
  }
  PINTLE_ASSIGN_OR_RETURN(const Section chosen, FindSection(parsed, "context", context_name));
  PINTLE_ASSIGN_OR_RETURN(const std::string name_space, TextOf(chosen, "namespace"));
  PINTLE_ASSIGN_OR_RETURN(const std::string cluster_name, TextOf(chosen, "cluster"));
  PINTLE_ASSIGN_OR_RETURN(const std::string user_name, TextOf(chosen, "user"));

  ClusterConfig config;
  if (!name_space.empty()) config.name_space = name_space;
  PINTLE_ASSIGN_OR_RETURN(const Section cluster, FindSection(parsed, "cluster", cluster_name));
  const auto read_cluster = [&] { return ReadCluster(cluster, config); };
  PINTLE_RETURN_IF_ERROR(CatchYamlErrors(cluster.file, read_cluster));
  if (user_name.empty()) return config;
  PINTLE_ASSIGN_OR_RETURN(const Section user, FindSection(parsed, "user", user_name));
  const auto read_user = [&] { return ReadUser(user, config); };
  PINTLE_RETURN_IF_ERROR(CatchYamlErrors(user.file, read_user));
  return config;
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
  if (const std::string list = EnvironmentVariable("KUBECONFIG"); !list.empty()) {
    std::vector<std::string> files = absl::StrSplit(list, ':', absl::SkipEmpty());
    std::erase_if(files, [](const std::string& file) {  // kubectl skips these, too
      std::error_code error;
      return !std::filesystem::exists(file, error) && !error;
    });
    if (!files.empty()) return LoadKubeconfig(files);
    return absl::FailedPreconditionError(absl::StrCat("KUBECONFIG: no such file: ", list));
  }
  if (!EnvironmentVariable("KUBERNETES_SERVICE_HOST").empty()) return LoadInClusterConfig();
  return LoadKubeconfig({EnvironmentVariable("HOME") + "/.kube/config"});
}

}  // namespace pintle::client
