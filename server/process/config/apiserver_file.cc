#include "server/process/config/apiserver_file.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/host_paths.h"
#include "object/text.h"
#include "object/yaml.h"
#include "server/process/config/default_host.h"

namespace pintle::server {
namespace {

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

YamlNode ApiServerContainer(const YamlNode& pod) {
  const std::span<const YamlNode> containers = pod["spec"]["containers"].items();
  for (const YamlNode& container : containers) {
    if (container["name"].text() == "kube-apiserver" || containers.size() == 1) return container;
  }
  return {};
}

std::optional<std::string> ValueOfVariable(const YamlNode& variable,
                                           const std::map<std::string, std::string>& own) {
  if (variable.Find("valueFrom") == nullptr) return std::string(variable["value"].text());
  if (const auto found = own.find(std::string(variable["name"].text())); found != own.end())
    return found->second;
  const std::string_view field = variable["valueFrom"]["fieldRef"]["fieldPath"].text();
  if (field == "status.podIP" || field == "status.hostIP") return DefaultHost();
  return std::nullopt;
}

// A member on the host finds a mounted file at the volume's own path.
HostPaths HostPathsOf(const YamlNode& pod, const YamlNode& container) {
  HostPaths paths;
  for (const YamlNode& mount : container["volumeMounts"].items()) {
    std::string inside(mount["mountPath"].text());
    if (inside.ends_with('/')) inside.pop_back();
    for (const YamlNode& volume : pod["spec"]["volumes"].items()) {
      std::string outside(volume["hostPath"]["path"].text());
      if (mount.Find("subPath") != nullptr) StrAppend(&outside, "/", mount["subPath"].text());
      std::error_code error;
      if (volume["name"].text() == mount["name"].text() && volume.Find("hostPath") != nullptr &&
          std::filesystem::exists(outside, error))
        paths[inside] = outside;
    }
  }
  return paths;
}

absl::StatusOr<ApiServerCommand> CommandOfPod(const YamlNode& pod,
                                              const std::map<std::string, std::string>& own) {
  const YamlNode container = ApiServerContainer(pod);
  Arguments words;
  for (const YamlNode& part : {container["command"], container["args"]}) {
    if (part.kind == YamlNode::Kind::kString) words.emplace_back(part.text());
    for (const YamlNode& word : part.items()) {
      if (word.kind == YamlNode::Kind::kString) words.emplace_back(word.text());
    }
  }
  if (words.empty()) return absl::InvalidArgumentError("the pod has no container kube-apiserver");
  std::vector<std::pair<std::string, std::string>> variables;
  for (const YamlNode& variable : container["env"].items()) {
    if (std::optional<std::string> value = ValueOfVariable(variable, own))
      variables.emplace_back(StrCat("$(", variable["name"].text(), ")"), *std::move(value));
  }
  words = AfterProgram(std::move(words));
  HostPaths host_paths = HostPathsOf(pod, container);
  for (std::string& word : words) {
    word = absl::StrReplaceAll(word, variables);
    if (Contains(word, "$("))
      return absl::InvalidArgumentError(word + " needs a variable; set it for the member");
    const size_t value = word.starts_with('-') ? word.find('=') + 1 : 0;
    if (word[value] == '/')
      word = word.substr(0, value) + PathOnHost(host_paths, word.substr(value));
  }
  return ApiServerCommand{std::move(words), std::move(host_paths)};
}

}  // namespace

absl::StatusOr<ApiServerCommand> ReadApiServerCommand(
    const std::string& path, const std::map<std::string, std::string>& variables) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadTextFile(path));
  const absl::StatusOr<YamlStream> yaml = ReadYaml(text);
  if (yaml.ok() && yaml->FirstDocument()["kind"].text() == "Pod")
    return CommandOfPod(yaml->FirstDocument(), variables);
  if (!yaml.ok() && (Contains(text, "containers:") || Contains(text, "\"containers\"")))
    return yaml.status();
  PINTLE_ASSIGN_OR_RETURN(Arguments words, SplitCommandLine(text));
  return ApiServerCommand{AfterProgram(std::move(words))};
}

}  // namespace pintle::server
