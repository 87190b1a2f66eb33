#include "server/kube/request/runtime_config.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "base/go_bool.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// The keys that apply to a resource, the most specific last.
std::vector<std::string> RuntimeKeysOf(const Resource& row) {
  const std::string version = row.group.empty() ? "api/v1" : row.group_version();
  return {"api/all", Contains(row.version, "beta") ? "api/beta" : "api/ga", version,
          StrCat(version, "/", row.plural)};
}

// The alpha and beta APIs that a key which is not Pintle's asks for. Empty: it asks for another.
std::string UnservedPreviews(const std::string& key) {
  constexpr std::string_view kAlpha =
      "alpha versions (of coordination.k8s.io, internal.apiserver.k8s.io, lifecycle.k8s.io, "
      "resource.k8s.io and scheduling.k8s.io)";
  constexpr std::string_view kBeta =
      "the beta versions of admissionregistration.k8s.io, certificates.k8s.io, "
      "coordination.k8s.io, "
      "resource.k8s.io, scheduling.k8s.io and storagemigration.k8s.io";
  if (key == "api/all") return StrCat(kAlpha, ", nor ", kBeta);
  if (key == "api/alpha") return std::string(kAlpha);
  if (key == "api/beta") return std::string(kBeta);
  const std::vector<std::string_view> parts = Split(key, '/');
  const bool is_preview = parts.size() > 1 && parts[1].starts_with('v') &&
                          (Contains(parts[1], "alpha") || Contains(parts[1], "beta"));
  return is_preview ? key : "";
}

}  // namespace

absl::StatusOr<std::vector<const Resource*>> ServedResources(
    const std::vector<std::string>& settings, std::vector<std::string>* warnings) {
  std::map<std::string, bool> chosen;
  for (const std::string& setting : settings) {
    const size_t equals = std::min(setting.find('='), setting.size());
    std::string key(Trim(std::string_view(setting).substr(0, equals)));
    const std::string value =
        Lower(Trim(std::string_view(setting).substr(std::min(equals + 1, setting.size()))));
    const std::optional<bool> is_on = value.empty() ? true : base::ParseGoBool(value);
    if (!is_on.has_value())
      return absl::InvalidArgumentError(
          StrCat("runtime-config ", setting, ": expected true or false"));
    if (key == "v1" || key.starts_with("v1/")) key.insert(0, "api/");
    if (key == "/v1" || key.starts_with("/v1/")) key.insert(0, "api");
    if (key != "api/legacy") chosen[key] = *is_on;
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
    if (!is_on || known.contains(key)) continue;
    const std::string unserved = UnservedPreviews(key);
    if (unserved.empty())
      return absl::InvalidArgumentError(
          StrCat("runtime-config ", key, "=true asks for an API that Pintle does not have"));
    if (warnings != nullptr)
      warnings->push_back(
          StrCat("runtime-config ", key, "=true: Pintle does not serve ", unserved));
  }
  return served;
}

}  // namespace pintle::server::kube
