#include "client/controllers/framework/owned_objects.h"

#include "client/controllers/framework/indexes.h"
#include "client/controllers/framework/ownership.h"

namespace pintle::client::controllers {

bool SetControllerReference(const ResourceType& owner_type, const Json& owner, Json& object) {
  if (!Namespace(object).empty() && !CanOwn(owner, object)) return false;
  Json references = Json::array();
  for (const Json& reference : Array(object, "metadata.ownerReferences")) {
    if (Str(reference, "uid") == Uid(owner)) continue;
    if (Bool(reference, "controller")) return false;
    references.push_back(reference);
  }
  references.push_back(MakeControllerRef(owner_type.ApiVersion(), owner_type.kind, owner));
  Set(object, "metadata.ownerReferences", std::move(references));
  if (!Namespace(owner).empty()) Set(object, "metadata.namespace", Namespace(owner));
  return true;
}

bool IsControlledBy(const Json& object, const Json& owner) {
  return !Uid(owner).empty() && Str(ControllerRef(object), "uid") == Uid(owner) &&
         CanOwn(owner, object);
}

std::string ControllerKey(const ResourceType& owner_type, const Json& object) {
  const Json& controller = ControllerRef(object);
  const std::string_view version = Str(controller, "apiVersion");
  const size_t slash = version.find('/');
  const std::string_view group = slash == std::string_view::npos ? "" : version.substr(0, slash);
  if (group != owner_type.group || Str(controller, "kind") != owner_type.kind) return {};
  return MakeKey(owner_type.namespaced ? Namespace(object) : "", Str(controller, "name"));
}

std::vector<ObjectPtr> OwnedBy(Informer& informer, const Json& owner) {
  informer.AddIndex(kByOwner, OwnerUids);
  std::vector<ObjectPtr> owned = informer.ByIndex(kByOwner, std::string(Uid(owner)));
  std::erase_if(owned, [&](const ObjectPtr& object) { return !IsControlledBy(*object, owner); });
  return owned;
}

}  // namespace pintle::client::controllers
