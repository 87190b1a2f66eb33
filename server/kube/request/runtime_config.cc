#include "server/kube/request/runtime_config.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "object/text.h"

namespace pintle::server::kube {
namespace {

// The keys that apply to a resource, the most specific last.
std::vector<std::string> RuntimeKeysOf(const Resource& row) {
  const std::string version = row.group.empty() ? "api/v1" : row.group_version();
  return {"api/all", Contains(row.version, "beta") ? "api/beta" : "api/ga", version,
          StrCat(version, "/", row.plural)};
}

}  // namespace

absl::StatusOr<std::vector<const Resource*>> ServedResources(
    const std::vector<std::string>& settings) {
  std::map<std::string, bool> chosen;
  for (const std::string& setting : settings) {
    const size_t equals = std::min(setting.find('='), setting.size());
    std::string key(Trim(std::string_view(setting).substr(0, equals)));
    const std::string value =
        Lower(Trim(std::string_view(setting).substr(std::min(equals + 1, setting.size()))));
    if (!value.empty() && value != "true" && value != "false")
      return absl::InvalidArgumentError(
          StrCat("runtime-config ", setting, ": expected true or false"));
    if (key == "v1" || key.starts_with("v1/")) key.insert(0, "api/");
    if (key == "/v1" || key.starts_with("/v1/")) key.insert(0, "api");
    if (key != "api/legacy") chosen[key] = value != "false";
  }
  std::set<std::string> known;
  std::vector<const Resource*> served;
  for (const Resource& row : AllResources()) {
    bool is_served = true;
    for (const std::string& key : RuntimeKeysOf(row)) {
      if (const auto found = chosen.find(key); found != chosen.end()) is_served = found->second;
      if (key != "api/all" && key != "api/beta") known.insert(key);
    }
    if (is_served) served.push_back(&row);
  }
  for (const auto& [key, is_on] : chosen) {
    if (is_on && !known.contains(key))
      return absl::InvalidArgumentError(
          StrCat("runtime-config ", key, "=true asks for an API that Pintle does not have"));
  }
  return served;
}

}  // namespace pintle::server::kube
