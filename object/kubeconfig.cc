#include "object/kubeconfig.h"

#include <yaml-cpp/yaml.h>

#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "object/text.h"

namespace pintle::inline object {
namespace {

absl::Status ErrorAt(const KubeconfigFile& file, const YAML::Mark& mark, const std::string& why) {
  const std::string line = mark.is_null() || file.is_for_webhook ? "" : StrCat(":", mark.line + 1);
  return absl::InvalidArgumentError(StrCat(file.name, line, ": ", why));
}

// A kubeconfig, or one of its clusters, contexts or users.
struct Section {
  const YAML::Node node;
  const KubeconfigFile& file;
  std::vector<Kubeconfig::Problem>& problems;

  bool Has(const std::string& key) const {
    if (!node.IsMap() || !node[key]) return false;
    return node[key].IsScalar() ? !node[key].Scalar().empty() : node[key].size() > 0;
  }
  Section Child(const std::string& key) const {
    return {Has(key) ? node[key] : YAML::Node(), file, problems};
  }
  std::vector<Section> Items(const std::string& key) const {
    std::vector<Section> items;
    if (!Has(key)) return items;
    if (!node[key].IsSequence()) {
      Note(key, " is not a list");
      return items;
    }
    for (const YAML::Node& item : node[key]) items.push_back({item, file, problems});
    return items;
  }
  void Note(const std::string& key, const char* why, const std::string& field = {}) const {
    problems.push_back({ErrorAt(file, node[key].Mark(), key + why), field});
  }
  template <typename Value = std::string>
  Value Get(const std::string& key) const {
    Value value{};
    if (!Has(key)) return value;
    const bool is_quoted = node[key].Tag() == "!";
    const bool is_mistyped = file.is_for_webhook && is_quoted != std::is_same_v<Value, std::string>;
    if (is_mistyped || !YAML::convert<Value>::decode(node[key], value))
      Note(key, " has the wrong type");
    return value;
  }
  std::string Path(const std::string& key) const {
    const std::string name = Get(key);
    return name.empty() ? "" : file.locate(name);
  }
  Kubeconfig::Pem Pem(const std::string& key) const {
    Kubeconfig::Pem pem{.file = Path(key)};
    const std::string data_key = key + "-data";
    if (!absl::Base64Unescape(Get(data_key), &pem.data)) Note(data_key, " is not base64", data_key);
    return pem;
  }
  void NoteUnsupported(const std::string& key) const {
    problems.push_back(
        {absl::UnimplementedError(StrCat(file.name, ": ", key, " is not supported")), key});
  }
};

// `kind`: "cluster", "context" or "user". Empty if there is none.
Section FindSection(const std::vector<Section>& roots, const std::string& kind,
                    const std::string& name) {
  for (const Section& root : roots) {
    if (name.empty() && kind == "user" && !root.file.is_for_webhook) break;
    const YAML::Node list = root.Child(kind + "s").node;
    if (list.IsMap()) root.Note(kind + "s", " is not a list");
    const bool takes_any = root.file.is_for_webhook && name.empty() && list.size() == 1;
    for (const auto& item : list) {
      const Section entry{list.IsMap() ? item.second : static_cast<const YAML::Node&>(item),
                          root.file, root.problems};
      if (takes_any || entry.Get("name") == name) return entry.Child(kind);
    }
  }
  const Section& first = roots.front();
  if (!name.empty())
    first.problems.push_back(
        {absl::InvalidArgumentError(StrCat("the kubeconfig has no ", kind, " '", name, "'"))});
  return {YAML::Node(), first.file, first.problems};
}

// Aliases can make a document endless, so each node takes one from `budget`.
nlohmann::json JsonOfNode(const YAML::Node& node, int& budget) {
  if (--budget < 0 || node.IsNull()) return nullptr;
  if (node.IsScalar()) {
    if (node.Tag() != "?") return node.Scalar();
    if (bool flag = false; YAML::convert<bool>::decode(node, flag)) return flag;
    if (int64_t integer = 0; ParseInteger(node.Scalar(), integer)) return integer;
    if (double number = 0; YAML::convert<double>::decode(node, number)) return number;
    return node.Scalar();
  }
  nlohmann::json value = node.IsMap() ? nlohmann::json::object() : nlohmann::json::array();
  for (const auto& item : node) {
    if (budget < 0) break;
    if (node.IsMap()) {
      value[item.first.Scalar()] = JsonOfNode(item.second, budget);
    } else {
      value.push_back(JsonOfNode(item, budget));
    }
  }
  return value;
}

std::string JsonTextOfNode(const YAML::Node& node) {
  constexpr int kMaxNodes = 1000;
  int budget = kMaxNodes;
  const nlohmann::json value = JsonOfNode(node, budget);
  return budget < 0 ? "" : value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

Kubeconfig::Exec ReadExec(const Section& section, const Section& cluster) {
  Kubeconfig::Exec exec;
  exec.api_version = section.Get("apiVersion");
  exec.command = section.Get("command");
  // A bare name is looked up in PATH.
  if (Contains(exec.command, "/")) exec.command = section.Path("command");
  exec.install_hint = section.Get("installHint");
  exec.interactive_mode = section.Get("interactiveMode");
  exec.provides_cluster_info = section.Get<bool>("provideClusterInfo");
  for (const Section& argument : section.Items("args")) {
    if (!argument.node.IsScalar()) section.Note("args", " has the wrong type");
    exec.arguments.push_back(argument.node.Scalar());
  }
  for (const Section& variable : section.Items("env")) {
    if (!variable.Has("name")) section.Note("env", " has a variable without a name");
    exec.environment.push_back(StrCat(variable.Get("name"), "=", variable.Get("value")));
  }
  for (const Section& extension : cluster.Items("extensions")) {
    if (extension.Get("name") != "client.authentication.k8s.io/exec") continue;
    exec.cluster_extension = JsonTextOfNode(extension.Child("extension").node);
    if (exec.cluster_extension.empty()) extension.Note("extension", " is too large");
  }
  return exec;
}

}  // namespace

std::string PluginOutputAsJson(const std::string& yaml) {
  try {
    return JsonTextOfNode(YAML::Load(yaml));
  } catch (const YAML::Exception&) {
    return "";
  }
}

absl::StatusOr<Kubeconfig> ParseKubeconfig(const std::vector<KubeconfigFile>& files,
                                           std::string context) {
  Kubeconfig config;
  std::vector<Section> roots;
  for (const KubeconfigFile& file : files) {
    try {
      roots.push_back({YAML::Load(file.text), file, config.problems});
    } catch (const YAML::Exception& error) {
      return ErrorAt(file, error.mark, error.msg);
    }
    if (context.empty()) context = roots.back().Get("current-context");
  }
  if (files.empty() || (context.empty() && !files.front().is_for_webhook))
    return absl::InvalidArgumentError("the kubeconfig has no current-context");
  const Section chosen = FindSection(roots, "context", context);
  config.name_space = chosen.Get("namespace");

  const Section cluster = FindSection(roots, "cluster", chosen.Get("cluster"));
  if (!cluster.Get("proxy-url").empty()) cluster.NoteUnsupported("proxy-url");
  config.server = cluster.Get("server");
  config.tls_server_name = cluster.Get("tls-server-name");
  config.insecure_skip_tls_verify = cluster.Get<bool>("insecure-skip-tls-verify");
  config.certificate_authority = cluster.Pem("certificate-authority");

  const Section user = FindSection(roots, "user", chosen.Get("user"));
  for (const char* key : {"exec", "auth-provider", "username", "password", "as", "as-uid",
                          "as-groups", "as-user-extra"}) {
    if (user.Has(key)) user.NoteUnsupported(key);
  }
  if (user.Has("exec") && !user.file.is_for_webhook)
    config.exec = ReadExec(user.Child("exec"), cluster);
  config.token = user.Get("token");
  config.token_file = user.Path("tokenFile");
  config.client_certificate = user.Pem("client-certificate");
  config.client_key = user.Pem("client-key");
  return config;
}

}  // namespace pintle::inline object
