#include "object/kubeconfig.h"

#include <yaml-cpp/yaml.h>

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

}  // namespace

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
  config.token = user.Get("token");
  config.token_file = user.Path("tokenFile");
  config.client_certificate = user.Pem("client-certificate");
  config.client_key = user.Pem("client-key");
  return config;
}

}  // namespace pintle::inline object
