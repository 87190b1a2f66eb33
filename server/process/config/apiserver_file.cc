#include "server/process/config/apiserver_file.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "object/yaml.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/request/config_object.h"
#include "server/process/config/default_host.h"

namespace pintle::server {
namespace {

using kube::Json;

using Arguments = std::vector<std::string>;

// As a shell does, without expansions: quotes, backslashes and comments.
absl::StatusOr<Arguments> SplitCommandLine(std::string_view text) {
  Arguments words;
  bool in_word = false;
  char quote = 0;
  const auto add = [&](std::string_view part) {
    if (!std::exchange(in_word, true)) words.emplace_back();
    words.back() += part;
  };
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\' && quote != '\'' && i + 1 < text.size()) {
      if (text[++i] != '\n') add(text.substr(i, 1));
    } else if (quote != 0 ? c == quote : c == '"' || c == '\'') {
      quote = quote == 0 ? c : '\0';
      add("");
    } else if (quote == 0 && c == '#' && !in_word) {
      i = std::min(text.find('\n', i), text.size());
    } else if (quote == 0 && (c == ' ' || c == '\t' || c == '\n')) {
      in_word = false;
    } else {
      add(text.substr(i, 1));
    }
  }
  if (quote != 0) return absl::InvalidArgumentError("a quote is not closed");
  return words;
}

// Drops the program's name, and wrappers such as go-runner with their flags.
Arguments AfterProgram(Arguments words) {
  const auto program = std::ranges::find_if(words, [](const std::string& word) {
    return !word.starts_with('-') && std::filesystem::path(word).filename() == "kube-apiserver";
  });
  if (program != words.end() && (program == words.begin() || !words.front().starts_with('-')))
    words.erase(words.begin(), program + 1);
  return words;
}

const Json& ApiServerContainer(const Json& pod) {
  const Json& containers = At(pod, {"spec", "containers"});
  for (const Json& container : containers) {
    if (At(container, {"name"}) == "kube-apiserver" || containers.size() == 1) return container;
  }
  return At(containers, {""});
}

std::optional<std::string> ValueOfVariable(const Json& variable,
                                           const std::map<std::string, std::string>& own) {
  if (!variable.contains("valueFrom")) return StringAt(variable, {"value"});
  if (const auto found = own.find(StringAt(variable, {"name"})); found != own.end())
    return found->second;
  const std::string field = StringAt(variable, {"valueFrom", "fieldRef", "fieldPath"});
  if (field == "status.podIP" || field == "status.hostIP") return DefaultHost();
  return std::nullopt;
}

// A member on the host finds a mounted file at the volume's own path.
kube::HostPaths HostPathsOf(const Json& pod, const Json& container) {
  kube::HostPaths paths;
  for (const Json& mount : At(container, {"volumeMounts"})) {
    std::string inside = StringAt(mount, {"mountPath"});
    if (inside.ends_with('/')) inside.pop_back();
    for (const Json& volume : At(pod, {"spec", "volumes"})) {
      std::string outside = StringAt(volume, {"hostPath", "path"});
      if (mount.contains("subPath")) StrAppend(&outside, "/", StringAt(mount, {"subPath"}));
      std::error_code error;
      if (At(volume, {"name"}) == At(mount, {"name"}) && volume.contains("hostPath") &&
          std::filesystem::exists(outside, error))
        paths[inside] = outside;
    }
  }
  return paths;
}

absl::StatusOr<ApiServerCommand> CommandOfPod(const Json& pod,
                                              const std::map<std::string, std::string>& own) {
  const Json& container = ApiServerContainer(pod);
  Arguments words = kube::StringsOf(At(container, {"command"}));
  for (std::string& word : kube::StringsOf(At(container, {"args"})))
    words.push_back(std::move(word));
  if (words.empty()) return absl::InvalidArgumentError("the pod has no container kube-apiserver");
  std::vector<std::pair<std::string, std::string>> variables;
  for (const Json& variable : At(container, {"env"})) {
    if (std::optional<std::string> value = ValueOfVariable(variable, own))
      variables.emplace_back(StrCat("$(", StringAt(variable, {"name"}), ")"), *std::move(value));
  }
  words = AfterProgram(std::move(words));
  kube::HostPaths host_paths = HostPathsOf(pod, container);
  for (std::string& word : words) {
    word = absl::StrReplaceAll(word, variables);
    if (Contains(word, "$("))
      return absl::InvalidArgumentError(word + " needs a variable; set it for the member");
    const size_t value = word.starts_with('-') ? word.find('=') + 1 : 0;
    if (word[value] == '/')
      word = word.substr(0, value) + kube::PathOnHost(host_paths, word.substr(value));
  }
  return ApiServerCommand{std::move(words), std::move(host_paths)};
}

}  // namespace

absl::StatusOr<ApiServerCommand> ReadApiServerCommand(
    const std::string& path, const std::map<std::string, std::string>& variables) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadTextFile(path));
  const absl::StatusOr<YamlStream> yaml = ReadYaml(text);
  if (yaml.ok() && yaml->FirstDocument()["kind"].text() == "Pod")
    return CommandOfPod(YamlToJson<Json>(yaml->FirstDocument()), variables);
  if (!yaml.ok() && (Contains(text, "containers:") || Contains(text, "\"containers\"")))
    return yaml.status();
  PINTLE_ASSIGN_OR_RETURN(Arguments words, SplitCommandLine(text));
  return ApiServerCommand{AfterProgram(std::move(words))};
}

}  // namespace pintle::server
