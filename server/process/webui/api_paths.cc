#include "server/process/webui/api_paths.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/str_split.h"
#include "object/storage_key.h"

namespace pintle::server::webui {
namespace {

struct ShownResource {
  std::string_view api;
  std::string_view plural;
  bool namespaced;
};

constexpr auto kShownResources = std::to_array<ShownResource>({
    {"/api/v1/", "namespaces", false},
    {"/api/v1/", "nodes", false},
    {"/api/v1/", "events", true},
    {"/api/v1/", "pods", true},
    {"/api/v1/", "services", true},
    {"/apis/apps/v1/", "daemonsets", true},
    {"/apis/apps/v1/", "deployments", true},
    {"/apis/apps/v1/", "replicasets", true},
    {"/apis/apps/v1/", "statefulsets", true},
    {"/apis/batch/v1/", "jobs", true},
    {"/apis/discovery.k8s.io/v1/", "endpointslices", true},
});

struct ShownPath {
  const ShownResource* resource = nullptr;
  std::string name_space{};
  std::vector<std::string> rest{};  // the object's name, then its subresource
};

bool IsPlainWord(std::string_view word) {
  return !word.empty() && word != "." && word != ".." && std::ranges::all_of(word, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  });
}

std::optional<ShownPath> ParseAs(const ShownResource& resource, std::string_view path) {
  if (!path.starts_with(resource.api)) return std::nullopt;
  std::vector<std::string> words =
      absl::StrSplit(std::string(path.substr(resource.api.size())), absl::MaxSplits('/', 5));
  if (!std::ranges::all_of(words, IsPlainWord)) return std::nullopt;
  ShownPath parsed{.resource = &resource};
  if (words.size() >= 3 && words[0] == "namespaces") {
    if (!resource.namespaced) return std::nullopt;
    parsed.name_space = words[1];
    words.erase(words.begin(), words.begin() + 2);
  }
  if (words[0] != resource.plural) return std::nullopt;
  parsed.rest.assign(words.begin() + 1, words.end());
  return parsed;
}

std::optional<ShownPath> ParseShownPath(std::string_view path) {
  for (const ShownResource& resource : kShownResources) {
    if (std::optional<ShownPath> parsed = ParseAs(resource, path)) return parsed;
  }
  return std::nullopt;
}

}  // namespace

bool IsShownByPage(std::string_view path) {
  const std::optional<ShownPath> parsed = ParseShownPath(path);
  if (!parsed) return false;
  const auto& [resource, name_space, rest] = *parsed;
  if (rest.empty()) return true;
  if (resource->plural == "namespaces" || resource->namespaced == name_space.empty()) return false;
  return rest.size() == 1 || (resource->plural == "pods" && rest.size() == 2 && rest[1] == "log");
}

bool AsksForStream(std::string_view query) {
  const std::vector<std::string> parameters =
      absl::StrSplit(std::string(query), absl::ByAnyChar("&;"));
  return std::ranges::any_of(parameters, [](const std::string& parameter) {
    const std::string name = parameter.substr(0, parameter.find('='));
    return name == "watch" || name == "follow" || name.find('%') != std::string::npos;
  });
}

std::optional<std::string> KeyPrefixOfCollection(std::string_view path) {
  const std::optional<ShownPath> parsed = ParseShownPath(path);
  if (!parsed || !parsed->rest.empty()) return std::nullopt;
  return StorageKey{.root = kDefaultKeyRoot,
                    .resource = StoredResourceOf(parsed->resource->plural),
                    .name_space = parsed->name_space}
      .Join();
}

}  // namespace pintle::server::webui
