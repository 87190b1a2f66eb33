#include "object/kubeconfig.h"

#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "object/yaml.h"

namespace pintle::inline object {
namespace {

constexpr size_t kMaxExtensionBytes = size_t{64} << 10;

// A kubeconfig, or one of its clusters, contexts or users.
struct Section {
  YamlNode node;
  const KubeconfigFile& file;
  std::vector<Kubeconfig::Problem>& problems;

  bool Has(const std::string& key) const {
    const YamlNode value = node[key];
    return !value.text().empty() || !value.items().empty() || !value.entries().empty();
  }
  void Note(const std::string& key, std::string_view why) const {
    const YamlEntry* const entry = node.Find(key);
    const int line = entry == nullptr ? node.line : entry->line;
    problems.push_back(
        {absl::InvalidArgumentError(StrCat(file.name, ": line ", line, ": ", key, why))});
  }
  void NoteUnsupported(const std::string& key) const {
    if (!Has(key)) return;
    Note(key, " is not supported");
    problems.back() = {absl::UnimplementedError(problems.back().status.message()), key};
  }
  // Null if it is missing, or of another kind.
  YamlNode Typed(const std::string& key, YamlNode::Kind kind, std::string_view expected) const {
    const YamlNode value = node[key];
    if (value.is_null() || value.kind == kind) return value;
    Note(key, StrCat(" has the wrong type: expected ", expected));
    return {};
  }
  Section Child(const std::string& key) const {
    return {Typed(key, YamlNode::Kind::kMap, "a map"), file, problems};
  }
  std::vector<Section> Items(const std::string& key,
                             YamlNode::Kind kind = YamlNode::Kind::kMap) const {
    std::vector<Section> items;
    for (const YamlNode& item : Typed(key, YamlNode::Kind::kList, "a list").items()) {
      if (item.kind != kind && !item.is_null()) Note(key, " has an item of the wrong type");
      items.push_back({item, file, problems});
    }
    return items;
  }
  std::string Get(const std::string& key) const {
    return std::string(Typed(key, YamlNode::Kind::kString, "a string").text());
  }
  bool IsTrue(const std::string& key) const {
    return Typed(key, YamlNode::Kind::kBool, "true or false").scalar() == YamlScalar(true);
  }
  std::string Path(const std::string& key) const {
    const std::string name = Get(key);
    return name.empty() ? "" : file.locate(name);
  }
  Kubeconfig::Pem Pem(const std::string& key) const {
    Kubeconfig::Pem pem{.file = Path(key)};
    const std::string data_key = key + "-data";
    if (!absl::Base64Unescape(Get(data_key), &pem.data)) Note(data_key, " is not base64");
    if (Has(key) && Has(data_key)) Note(data_key, StrCat(" and ", key, " are both specified"));
    return pem;
  }
};

absl::StatusOr<YamlStream> ReadKubeconfigYaml(const KubeconfigFile& file) {
  absl::StatusOr<YamlStream> stream = ReadYaml(file.text);
  if (stream.ok()) return stream;
  return absl::InvalidArgumentError(
      StrCat(file.name, ": ", std::string(stream.status().message())));
}

// What kubectl checks in every file, whichever context is selected.
void CheckRoot(const Section& root) {
  if (!root.node.is_map() && !root.node.is_null()) root.Note("the kubeconfig", " is not a map");
  if (root.Has("kind") && root.Get("kind") != "Config") root.Note("kind", " must be Config");
  if (root.Has("apiVersion") && root.Get("apiVersion") != "v1")
    root.Note("apiVersion", " must be v1");
  for (const char* list : {"clusters", "contexts", "users"}) {
    std::set<std::string> names;
    for (const Section& entry : root.Items(list)) {
      if (!names.insert(entry.Get("name")).second)
        entry.Note("name", StrCat(" is repeated in ", list));
    }
  }
}

// `kind`: "cluster", "context" or "user". Empty if there is none.
Section FindSection(const std::vector<Section>& roots, const std::string& kind,
                    const std::string& name) {
  const Section& first = roots.front();
  const bool is_for_webhook = first.file.is_for_webhook;
  for (const Section& root : roots) {
    if (name.empty() && kind == "user" && !is_for_webhook) break;
    for (const Section& entry : root.Items(kind + "s")) {
      if (entry.Get("name") == name) return entry.Child(kind);
    }
  }
  if (!name.empty() && !(is_for_webhook && kind == "user"))
    first.problems.push_back(
        {absl::InvalidArgumentError(StrCat("the kubeconfig has no ", kind, " '", name, "'"))});
  return {YamlNode(), first.file, first.problems};
}

Kubeconfig::Exec ReadExec(const Section& section, const Section& cluster) {
  Kubeconfig::Exec exec;
  exec.api_version = section.Get("apiVersion");
  exec.command = section.Get("command");
  // A bare name is looked up in PATH.
  if (Contains(exec.command, "/")) exec.command = section.Path("command");
  exec.install_hint = section.Get("installHint");
  exec.interactive_mode = section.Get("interactiveMode");
  exec.provides_cluster_info = section.IsTrue("provideClusterInfo");
  for (const Section& argument : section.Items("args", YamlNode::Kind::kString))
    exec.arguments.emplace_back(argument.node.text());
  for (const Section& variable : section.Items("env")) {
    if (!variable.Has("name")) section.Note("env", " has a variable without a name");
    exec.environment.push_back(StrCat(variable.Get("name"), "=", variable.Get("value")));
  }
  for (const Section& extension : cluster.Items("extensions")) {
    if (extension.Get("name") != "client.authentication.k8s.io/exec") continue;
    exec.cluster_extension =
        base::DumpJson(YamlToJson<nlohmann::json>(extension.node["extension"]));
    if (exec.cluster_extension.size() > kMaxExtensionBytes)
      extension.Note("extension", " is too large");
  }
  return exec;
}

void ReadUser(const Section& user, Kubeconfig& config) {
  for (const char* key : {"exec", "auth-provider", "username", "password", "as", "as-uid",
                          "as-groups", "as-user-extra"})
    user.NoteUnsupported(key);
  config.token = user.Get("token");
  config.token_file = user.Path("tokenFile");
  config.client_certificate = user.Pem("client-certificate");
  config.client_key = user.Pem("client-key");
}

}  // namespace

std::string PluginOutputAsJson(const std::string& yaml) {
  const absl::StatusOr<YamlStream> stream = ReadYaml(yaml);
  return stream.ok() ? base::DumpJson(YamlToJson<nlohmann::json>(stream->FirstDocument())) : "";
}

absl::StatusOr<Kubeconfig> ParseKubeconfig(const std::vector<KubeconfigFile>& files,
                                           std::string context) {
  Kubeconfig config;
  std::vector<YamlStream> streams;
  std::vector<Section> roots;
  for (const KubeconfigFile& file : files) {
    PINTLE_ASSIGN_OR_RETURN(YamlStream stream, ReadKubeconfigYaml(file));
    streams.push_back(std::move(stream));
    roots.push_back({streams.back().FirstDocument(), file, config.problems});
    CheckRoot(roots.back());
    if (context.empty()) context = roots.back().Get("current-context");
  }
  if (!config.problems.empty()) return config.problems.front().status;
  if (files.empty() || (context.empty() && !files.front().is_for_webhook))
    return absl::InvalidArgumentError("the kubeconfig has no current-context");
  const Section chosen = FindSection(roots, "context", context);
  config.name_space = chosen.Get("namespace");

  const Section cluster = FindSection(roots, "cluster", chosen.Get("cluster"));
  cluster.NoteUnsupported("proxy-url");
  config.server = cluster.Get("server");
  config.tls_server_name = cluster.Get("tls-server-name");
  config.insecure_skip_tls_verify = cluster.IsTrue("insecure-skip-tls-verify");
  config.certificate_authority = cluster.Pem("certificate-authority");
  if (config.insecure_skip_tls_verify && config.server.starts_with("https://") &&
      (cluster.Has("certificate-authority") || cluster.Has("certificate-authority-data")))
    cluster.Note("insecure-skip-tls-verify", " cannot be used with a certificate-authority");

  const Section user = FindSection(roots, "user", chosen.Get("user"));
  ReadUser(user, config);
  if (user.Has("exec") && !user.file.is_for_webhook)
    config.exec = ReadExec(user.Child("exec"), cluster);
  return config;
}

absl::StatusOr<KubeconfigUsers> ParseKubeconfigUsers(const KubeconfigFile& file) {
  PINTLE_ASSIGN_OR_RETURN(const YamlStream stream, ReadKubeconfigYaml(file));
  std::vector<Kubeconfig::Problem> problems;
  const Section root{stream.FirstDocument(), file, problems};
  CheckRoot(root);
  KubeconfigUsers users;
  for (const Section& entry : root.Items("users"))
    ReadUser(entry.Child("user"), users.by_name[entry.Get("name")]);
  for (const Section& entry : root.Items("contexts")) {
    if (root.Has("current-context") && entry.Get("name") == root.Get("current-context"))
      users.current = entry.Child("context").Get("user");
  }
  if (!problems.empty()) return problems.front().status;
  return users;
}

}  // namespace pintle::inline object
