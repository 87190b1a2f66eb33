#include "client/controllers/namespace/namespace_defaults.h"

#include <utility>

namespace pintle::client::controllers {
namespace {

constexpr const char* kAccount = "default";
constexpr const char* kBundle = "kube-root-ca.crt";
constexpr const char* kDescription = "CA bundle for verifying this cluster's API servers.";

}  // namespace

NamespaceDefaults::NamespaceDefaults(Context context, std::string root_certificates)
    : Controller(context, "namespacedefaults", kManyWorkers),
      root_certificates_(std::move(root_certificates)),
      namespaces_(context.informers.Of(Namespaces())),
      accounts_(context.informers.Named(ServiceAccounts(), kAccount)),
      bundles_(context.informers.Named(ConfigMaps(), kBundle)) {
  ReadPrimary(namespaces_);
  const auto look = [this](const ObjectPtr& object) {
    queue().Add(std::string(Namespace(*object)));
  };
  Read(accounts_, Each(look));
  Read(bundles_, Each(look));
}

Plan NamespaceDefaults::Sync(const std::string& key) {
  Plan plan;
  const ObjectPtr name_space = namespaces_.Get(key);
  if (name_space == nullptr || Deleting(*name_space)) return plan;
  const auto create = [&](const ResourceType& type, Json object) {
    Action action;
    action.request = CreateObject(type, std::move(object));
    action.tolerated = {409};  // by somebody else, and not seen here yet
    plan.actions.push_back(std::move(action));
  };
  if (accounts_.Get(MakeKey(key, kAccount)) == nullptr)
    create(ServiceAccounts(), {{"metadata", {{"name", kAccount}, {"namespace", key}}}});
  const Json data{{"ca.crt", root_certificates_}};
  const ObjectPtr bundle = bundles_.Get(MakeKey(key, kBundle));
  if (bundle == nullptr) {
    create(ConfigMaps(), {{"metadata",
                           {{"name", kBundle},
                            {"namespace", key},
                            {"annotations", {{"kubernetes.io/description", kDescription}}}}},
                          {"data", data}});
  } else if (At(*bundle, "data") != data) {
    Json changed = *bundle;
    changed["data"] = data;
    Action action;
    action.request = UpdateObject(ConfigMaps(), std::move(changed));
    plan.actions.push_back(std::move(action));
  }
  return plan;
}

}  // namespace pintle::client::controllers
