// Delete of one object.
#include "server/kube/document/path.h"
#include "server/kube/handlers/write/operation.h"

namespace pintle::server::kube {
namespace {

class DeleteOperation final : public WriteOperation {
 public:
  Result<Done> Begin(WriteAttempt& attempt) override {
    const RequestInfo& info = attempt.context.info;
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

  Result<Done> Validate(WriteAttempt& /*attempt*/) override { return Done{}; }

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

Result<OperationPtr> MakeDelete(Call& /*call*/) {
  return OperationPtr(std::make_unique<DeleteOperation>());
}

}  // namespace pintle::server::kube
