#include "server/kube/handlers/remote_apis.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/document/path.h"

namespace pintle::server::kube {
namespace {

std::shared_ptr<const RemoteApi> ApiOf(const Json& object) {
  const Json& spec = At(object, {"spec"});
  auto api = std::make_shared<RemoteApi>();
  api->name = StringAt(object, {"metadata", "name"});
  api->group = StringAt(spec, {"group"});
  api->version = StringAt(spec, {"version"});
  api->version_priority = IntAt(spec, {"versionPriority"});
  api->is_local = At(spec, {"service"}).is_null();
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
  const auto& all = apis_.all();
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& each) {
    return each.second->group == group && each.second->version == version;
  });
  return found == all.end() || found->second->is_local ? nullptr : found->second;
}

RemoteApis::List RemoteApis::All() {
  const std::lock_guard lock(mutex_);
  apis_.CatchUp();
  List all;
  for (const auto& each : apis_.all()) all.push_back(each.second);
  return all;
}

bool RemoteApis::IsComplete() {
  const std::lock_guard lock(mutex_);
  apis_.CatchUp();
  return !apis_.is_blind();
}

void RemoteApis::Learn(const std::string& name, Kinds kinds) {
  const std::lock_guard lock(mutex_);
  kinds_[name] = std::move(kinds);
  std::erase_if(kinds_, [&](const auto& known) {
    return std::none_of(apis_.all().begin(), apis_.all().end(),
                        [&](const auto& api) { return api.second->name == known.first; });
  });
}

bool RemoteApis::Knows(const std::string& name) {
  const std::lock_guard lock(mutex_);
  return kinds_.contains(name);
}

RemoteApis::Kinds RemoteApis::kinds() {
  const std::lock_guard lock(mutex_);
  apis_.CatchUp();
  Kinds all;
  for (const auto& each : apis_.all()) {
    const auto known = kinds_.find(each.second->name);
    if (known != kinds_.end()) all.insert(all.end(), known->second.begin(), known->second.end());
  }
  return all;
}

RemoteApis::Kinds KindsOf(const RemoteApi& api, const Json& resource_list) {
  std::vector<std::shared_ptr<Resource>> rows;
  for (const Json& each : At(resource_list, {"resources"})) {
    const std::string name = StringAt(each, {"name"});
    const size_t slash = name.find('/');
    const std::vector<std::string> verbs = StringsOf(At(each, {"verbs"}));
    if (slash != std::string::npos) {
      const auto owner = std::find_if(rows.begin(), rows.end(), [&](const auto& row) {
        return row->plural == name.substr(0, slash);
      });
      if (owner != rows.end())
        (*owner)->subresources.push_back({name.substr(slash + 1), StringAt(each, {"group"}),
                                          StringAt(each, {"version"}), StringAt(each, {"kind"}),
                                          verbs});
      continue;
    }
    auto row = std::make_shared<Resource>();
    row->group = api.group;
    row->version = api.version;
    row->plural = name;
    row->singular = StringAt(each, {"singularName"});
    row->kind = StringAt(each, {"kind"});
    row->namespaced = At(each, {"namespaced"}) == true;
    row->verbs = verbs;
    row->short_names = StringsOf(At(each, {"shortNames"}));
    row->categories = StringsOf(At(each, {"categories"}));
    rows.push_back(std::move(row));
  }
  return {rows.begin(), rows.end()};
}

}  // namespace pintle::server::kube
