#include "client/controllers/framework/finalizers.h"

#include <utility>

namespace pintle::client::controllers {
namespace {

// A merge patch, because custom resources take no strategic one.
ApiRequest PatchFinalizers(const ResourceType& type, const Json& object, const Json& finalizers) {
  return PatchObject(type, Namespace(object), Name(object), PatchType::kMerge,
                     {{"metadata",
                       {{"resourceVersion", Str(object, "metadata.resourceVersion")},
                        {"finalizers", finalizers}}}});
}

}  // namespace

Plan AddFinalizer(const ResourceType& type, const Json& object, std::string_view finalizer) {
  if (HasFinalizer(object, finalizer) || Deleting(object)) return {};
  Json all = Array(object, "metadata.finalizers");
  all.push_back(finalizer);
  return {.actions = {{.request = PatchFinalizers(type, object, all)}}};
}

Plan RemoveFinalizer(const ResourceType& type, const Json& object, std::string_view finalizer) {
  if (!HasFinalizer(object, finalizer)) return {};
  Json kept;
  for (const Json& each : Array(object, "metadata.finalizers")) {
    if (Str(each, "") != finalizer) kept.push_back(each);
  }
  return {.actions = {{.request = PatchFinalizers(type, object, kept), .tolerated = {404}}}};
}

Plan WithFinalizer(const ResourceType& type, const Json& object, std::string_view finalizer,
                   absl::FunctionRef<Plan()> apply, absl::FunctionRef<Plan()> clean_up) {
  if (!HasFinalizer(object, finalizer)) return AddFinalizer(type, object, finalizer);
  if (!Deleting(object)) return apply();
  Plan plan = clean_up();
  if (plan.requeue_after != absl::InfiniteDuration()) return plan;
  plan.parallel = plan.independent = false;
  plan.actions.push_back(std::move(RemoveFinalizer(type, object, finalizer).actions.front()));
  return plan;
}

}  // namespace pintle::client::controllers
