#include "server/kube/handlers/remote_apis.h"

#include <set>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

std::shared_ptr<const RemoteApi> ApiOf(const Json& object) {
  const Json& spec = At(object, {"spec"});
  auto api = std::make_shared<RemoteApi>();
  api->name = StringAt(object, {"metadata", "name"});
  api->group = StringAt(spec, {"group"});
  api->version = StringAt(spec, {"version"});
  api->version_priority = IntAt(spec, {"versionPriority"});
  api->group_priority = IntAt(spec, {"groupPriorityMinimum"});
  api->source = RemoteApi::Source::kAggregated;
  if (At(spec, {"service"}).is_null()) {
    const Json& label = At(object, {"metadata", "labels", kAutoManagedLabel});
    api->source = label == "true" || label == "onstart" ? RemoteApi::Source::kManagedService
                                                        : RemoteApi::Source::kLocalService;
  }
  api->backend =
      StrCat(api->name, StringAt(object, {"metadata", "uid"}), Dump(At(spec, {"service"})));
  api->is_available = HasCondition(object, "Available");
  api->callee = Callee::Of(spec);
  return api;
}

}  // namespace

RemoteApis::RemoteApis(Store& store)
    : apis_(store, "apiregistration.k8s.io", "apiservices", ApiOf) {}

std::shared_ptr<const RemoteApi> RemoteApis::Find(std::string_view path) {
  constexpr std::string_view kApis = "/apis/";
  if (!path.starts_with(kApis)) return nullptr;
  path.remove_prefix(kApis.size());
  const size_t slash = path.find('/');
  if (slash == std::string_view::npos) return nullptr;
  const std::string_view group = path.substr(0, slash);
  const std::string_view rest = path.substr(slash + 1);
  const std::string_view version = rest.substr(0, rest.find('/'));
  const std::lock_guard lock(mutex_);
  apis_.CatchUp();
  if (apis_.all().empty()) return nullptr;
  // Validation gives every APIService this name.
  static const Resource& row = *FindResource("apiregistration.k8s.io", "v1", "apiservices");
  const auto found = apis_.all().find(StrCat(row.storage_prefix, "/", version, ".", group));
  if (found == apis_.all().end()) return nullptr;
  const std::shared_ptr<const RemoteApi>& api = found->second;
  return api->group == group && api->version == version && !api->is_local() ? api : nullptr;
}

RemoteApis::List RemoteApis::All() {
  const std::lock_guard lock(mutex_);
  apis_.CatchUp();
  List all;
  for (const auto& each : apis_.all()) all.push_back(each.second);
  return all;
}

void RemoteApis::Record(const RemoteApi& api, std::optional<Json> resources) {
  const std::lock_guard lock(mutex_);
  // Once another member finds it available, it counts as unchecked.
  if (!resources && !api.is_available) {
    checked_.erase(api.backend);
    return;
  }
  const auto known = checked_.try_emplace(api.backend).first;
  if (!resources) {
    known->second = nullptr;
  } else if (known->second == nullptr || *known->second != *resources) {
    // Only then, because a new pointer invalidates the cached documents.
    known->second = std::make_shared<const Json>(*std::move(resources));
  }
}

void RemoteApis::DropOutdated() {
  const std::lock_guard lock(mutex_);
  apis_.CatchUp();
  if (checked_.empty() || !apis_.CheckComplete().ok()) return;
  std::set<std::string_view> backends;
  for (const auto& each : apis_.all()) backends.insert(each.second->backend);
  std::erase_if(checked_, [&](const auto& each) { return !backends.contains(each.first); });
}

bool RemoteApis::IsCurrent(const RemoteApi& api) {
  const std::lock_guard lock(mutex_);
  const auto known = checked_.find(api.backend);
  return known != checked_.end() && known->second != nullptr;
}

RemoteApis::List RemoteApis::Unchecked() {
  List apis = All();
  const std::lock_guard lock(mutex_);
  std::erase_if(apis, [&](const auto& api) {
    return api->is_local() || !api->is_available || checked_.contains(api->backend);
  });
  return apis;
}

std::vector<ApiGroupVersion> RemoteApis::GroupVersions() {
  const List apis = All();
  const std::lock_guard lock(mutex_);
  std::vector<ApiGroupVersion> entries;
  for (const auto& api : apis) {
    entries.push_back(*api);
    if (const auto known = checked_.find(api->backend); known != checked_.end())
      entries.back().remote_resources = known->second;
  }
  return entries;
}

}  // namespace pintle::server::kube
