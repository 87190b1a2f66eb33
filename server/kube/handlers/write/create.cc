// Create.
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/handlers/request_body.h"
#include "server/kube/handlers/write/operation.h"
#include "server/kube/registry/owners.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {
namespace {

Result<Json> NewObjectOf(const Call& call, Result<Json> decoded) {
  KUBE_ASSIGN_OR_RETURN(Json object, std::move(decoded));
  KUBE_RETURN_IF_ERROR(CheckListedObjects(call.resource(), object, nullptr));
  call.resource().set_defaults(object);
  KUBE_RETURN_IF_ERROR(CheckPlace(call.info, object));
  int64_t version = 0;  // as upstream, any other text is ignored
  if (ParseInteger(StringAt(object, {"metadata", "resourceVersion"}), version) && version > 0 &&
      !call.info.options.dry_run)
    return BadRequest("resourceVersion should not be set on objects to be created");
  Json& metadata = object["metadata"];  // admission must not take these for the server's
  for (const char* name :
       {"uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds"})
    metadata.erase(name);
  return object;
}

class CreateOperation final : public WriteOperation {
 public:
  CreateOperation(const Call& call, Json object) : call_(call), object_(std::move(object)) {}

  // An attempt consumes the object. Few creates need a second one: those decode their request
  // again, and no copy is made for the others.
  Result<Done> Begin(WriteAttempt& attempt) override {
    attempt.operation = Operation::kCreate;
    attempt.object = std::exchange(object_, nullptr);
    if (attempt.object.is_null()) {
      std::vector<std::string> known_warnings;
      KUBE_ASSIGN_OR_RETURN(attempt.object, NewObjectOf(call_, DecodeBody(call_.info, call_.request,
                                                                          known_warnings)));
    }
    DropRepeatedOwnerReferences(attempt, /*after_admission=*/false);
    return RecordOwners(attempt, attempt.object);
  }

  Result<Done> Validate(WriteAttempt& attempt) override {
    DropRepeatedOwnerReferences(attempt, /*after_admission=*/true);
    return PrepareCreate(attempt, attempt.object);
  }

  bool RespondNeedsObject(const Call& call, const WritePlan& plan) const override {
    return !RespondsWithStoredValue(call, plan);
  }

  bool MayDropManagers() const override { return true; }

 private:
  const Call& call_;
  Json object_;
};

}  // namespace

Result<OperationPtr> MakeCreate(Call& call) {
  KUBE_ASSIGN_OR_RETURN(Json object, NewObjectOf(call, DecodeRequestObject(call)));
  if (call.audit != nullptr) {
    const base::MutexLock lock(call.audit->mutex);
    call.audit->wanted.name = StringAt(object, {"metadata", "name"});
  }
  return OperationPtr(std::make_unique<CreateOperation>(call, std::move(object)));
}

}  // namespace pintle::server::kube
