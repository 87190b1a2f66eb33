#include "server/kube/admission/steps.h"

#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {

StatusError RefusedByAdmission(const AdmissionRequest& request, const Json& object,
                               std::string_view why) {
  std::string name = request.context.info.name;
  if (name.empty()) name = Name(object);
  if (name.empty()) name = StringAt(object, {"metadata", "generateName"});
  if (name.empty()) name = "Unknown";
  return Forbidden(*request.context.info.resource, name, why);
}

const Json& TemplateOf(const Resource& resource, const Json& object) {
  if (resource.plural == "podtemplates") return At(object, {"template"});
  if (resource.plural == "cronjobs") return At(object, {"spec", "jobTemplate", "spec", "template"});
  return At(object, {"spec", "template"});
}

bool IsMirror(const Json& pod) {
  return !At(pod, {"metadata", "annotations", "kubernetes.io/config.mirror"}).is_null();
}

Result<Json> ReadGuarded(AdmissionRequest& request, const Resource& resource,
                         const ObjectKey& key) {
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found, ReadObject(request.view, resource, key));
  if (!found) return Json();
  request.plan.txn.guards.push_back({StorageKey(resource, key), found->mod_revision});
  return std::move(found->object);
}

Result<std::vector<Stored>> ReadWithWord(const StoreView& view, const Resource& resource,
                                         kv::KeyRange range, std::string_view word) {
  KUBE_ASSIGN_OR_RETURN(const PairPage found,
                        ReadPairs(view, {.range = std::move(range), .skip_count = true}));
  std::vector<Stored> objects;
  for (const StoredPair& pair : found.pairs) {
    // What a kube-apiserver stored is no text.
    if (pair.value.starts_with('{') && !Contains(pair.value, word)) continue;
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, pair));
    objects.push_back({std::move(object), pair.mod_revision});
  }
  return objects;
}

Result<Json> FindDefaultClass(AdmissionRequest& request, const Resource& classes,
                              std::string_view annotation) {
  KUBE_ASSIGN_OR_RETURN(
      std::vector<Stored> candidates,
      ReadWithWord(request.view, classes, CollectionRange(classes, ""), annotation));
  const Stored* chosen = nullptr;
  const auto made = [](const Stored& each) {
    return StringAt(each.object, {"metadata", "creationTimestamp"});
  };
  for (const Stored& each : candidates) {
    if (At(each.object, {"metadata", "annotations", annotation}) != "true") continue;
    // In the order of their names: of several made at once the first one counts.
    if (chosen == nullptr || made(*chosen) < made(each)) chosen = &each;
  }
  if (chosen == nullptr) return Json();
  request.plan.txn.guards.push_back(
      {StorageKey(classes, {"", Name(chosen->object)}), chosen->mod_revision});
  return chosen->object;
}

}  // namespace pintle::server::kube
