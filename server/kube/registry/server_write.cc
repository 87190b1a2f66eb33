#include "server/kube/registry/server_write.h"

#include <utility>

#include "object/model/document/path.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/owners.h"

namespace pintle::server::kube {

ServerWrite::ServerWrite(const Resource& resource, ObjectKey key, const ServiceAddresses& addresses,
                         absl::Time now)
    : info_{.resource = &resource,
            .name_space = std::move(key.name_space),
            .name = std::move(key.name),
            .options = {.field_manager = "kube-apiserver"}},
      context_{.info = info_,
               .definition = BuiltInSchema().Find(resource.definition),
               .addresses = &addresses,
               .now = now} {}

Result<WritePlan> ServerWrite::Create(Json object, const StoreView& view) const {
  WriteAttempt attempt(context_, view);
  KUBE_RETURN_IF_ERROR(CheckNamespaceLifecycle(attempt));
  OwnNewObject(context_, object);
  KUBE_RETURN_IF_ERROR(PrepareCreate(attempt, object));
  attempt.plan.object = std::move(object);
  KUBE_RETURN_IF_ERROR(PlanStore(attempt, view));
  return std::move(attempt.plan);
}

Result<WritePlan> ServerWrite::Update(const std::function<Result<Json>(const Json& old)>& change,
                                      const StoreView& view) const {
  WriteAttempt attempt(context_, view);
  KUBE_RETURN_IF_ERROR(ReadStored(attempt));
  KUBE_RETURN_IF_ERROR(RequireStored(attempt));
  KUBE_ASSIGN_OR_RETURN(attempt.plan.object, change(attempt.stored->object));
  if (StringAt(attempt.plan.object, {"metadata", "resourceVersion"}).empty())
    SetResourceVersion(attempt.plan.object, attempt.stored->mod_revision);
  KUBE_RETURN_IF_ERROR(RecordOwners(attempt, attempt.plan.object));
  KUBE_RETURN_IF_ERROR(PrepareUpdate(attempt, attempt.plan.object, UpdateKind::kPatch));
  KUBE_RETURN_IF_ERROR(PlanStore(attempt, view));
  return std::move(attempt.plan);
}

Result<WritePlan> ServerWrite::Remove(const StoreView& view) const {
  WriteAttempt attempt(context_, view);
  KUBE_RETURN_IF_ERROR(ReadStored(attempt));
  KUBE_RETURN_IF_ERROR(RequireStored(attempt));
  attempt.effect = WriteAttempt::Effect::kRemove;
  KUBE_RETURN_IF_ERROR(PlanStore(attempt, view));
  return std::move(attempt.plan);
}

Result<WritePlan> PlanServerCreate(const PlanContext& context, const Resource& resource,
                                   Json object, const StoreView& view) {
  const ServerWrite write(resource, {context.info.name_space, Name(object)}, *context.addresses,
                          context.now);
  return write.Create(std::move(object), view);
}

}  // namespace pintle::server::kube
