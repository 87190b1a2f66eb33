// Delete of one object.
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/handlers/write/operation.h"

namespace pintle::server::kube {
namespace {

// It skips finalizers, so it needs a permission of its own, and an object that cannot be read.
Result<Done> CheckUnsafeDelete(const WriteAttempt& attempt) {
  const RequestInfo& info = attempt.context.info;
  const Resource& resource = *info.resource;
  const Attributes wanted{.user = info.user,
                          .verb = "unsafe-delete-ignore-read-errors",
                          .group = resource.group,
                          .version = resource.version,
                          .resource = resource.plural,
                          .name_space = info.name_space,
                          .name = info.name};
  if (attempt.context.authorizer != nullptr &&
      !attempt.context.authorizer->Authorize(wanted).allowed)
    return Forbidden(resource, info.name,
                     "not permitted to do \"unsafe-delete-ignore-read-errors\"");
  if (!attempt.stored) return Done{};
  FieldErrors errors;
  AddInvalid(errors, "ignoreStoreReadErrorWithClusterBreakingPotential", true,
             "is exclusively used to delete corrupt object(s), try again by removing this option");
  return Invalid(resource, info.name, errors);
}

class DeleteOperation final : public WriteOperation {
 public:
  Result<Done> Begin(WriteAttempt& attempt) override {
    const RequestInfo& info = attempt.context.info;
    if (info.options.deletion.ignores_read_error) KUBE_RETURN_IF_ERROR(CheckUnsafeDelete(attempt));
    if (attempt.unreadable) {  // its key is all that is known of it
      Json metadata = {{"name", info.name}};
      if (info.resource->namespaced) metadata["namespace"] = info.name_space;
      attempt.stored = {{{"kind", info.resource->kind},
                         {"apiVersion", info.resource->group_version()},
                         {"metadata", std::move(metadata)}},
                        attempt.unreadable->mod_revision};
    }
    KUBE_RETURN_IF_ERROR(RequireStored(attempt));
    attempt.operation = Operation::kDelete;
    attempt.old = &attempt.stored->object;
    return CheckPreconditions(attempt, info.options.deletion);
  }

  Result<Done> Plan(WriteAttempt& attempt) override {
    const WriteOptions& options = attempt.context.info.options;
    PlanDeletion(attempt, options.deletion);
    // Upstream says "Accepted" to this deprecated option alone.
    if (attempt.effect != WriteAttempt::Effect::kRemove &&
        At(options.sent, {"orphanDependents"}) == false)
      attempt.plan.http_status = 202;
    return Done{};
  }
};

}  // namespace

Result<OperationPtr> MakeDelete(Call& call) {
  const Resource& resource = call.resource();
  if (resource.orphans_dependents && resource.kind == "Job" &&
      call.info.options.deletion.propagation == Propagation::kUnspecified)
    call.reply.warnings.emplace_back(
        "child pods are preserved by default when jobs are deleted; set "
        "propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress "
        "this warning");
  return OperationPtr(std::make_unique<DeleteOperation>());
}

}  // namespace pintle::server::kube
