// PUT and PATCH of an object, also through the subresources that exchange the object itself.
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/handlers/write/change.h"
#include "server/kube/handlers/write/operation.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/escalation.h"
#include "server/kube/registry/new_defaults.h"
#include "server/kube/registry/owners.h"

namespace pintle::server::kube {
namespace {

class UpdateOperation final : public WriteOperation {
 public:
  explicit UpdateOperation(Change change) : change_(std::move(change)) {}

  Result<Done> Begin(WriteAttempt& attempt) override {
    if (!attempt.stored && MayCreate(attempt)) return BeginCreate(attempt);
    KUBE_RETURN_IF_ERROR(RequireStored(attempt));
    attempt.operation = Operation::kUpdate;
    attempt.old = &attempt.stored->object;
    return SetObject(attempt, *attempt.old);
  }

  Result<Done> Validate(WriteAttempt& attempt) override {
    DropRepeatedOwnerReferences(attempt, /*after_admission=*/true);
    if (attempt.is_create()) return PrepareCreate(attempt, attempt.object);
    return PrepareUpdate(attempt, attempt.object, change_.kind);
  }

  bool RespondNeedsObject(const Call& call, const WritePlan& plan) const override {
    return !RespondsWithStoredValue(call, plan);
  }

  bool MayDropManagers() const override { return change_.kind != UpdateKind::kApply; }

 private:
  bool MayCreate(const WriteAttempt& attempt) const {
    const RequestInfo& info = attempt.context.info;
    if (info.subresource != nullptr || change_.kind == UpdateKind::kPatch) return false;
    if (change_.kind == UpdateKind::kApply || attempt.unreadable) return true;
    // A client that names a version means an object that exists: a late writer must not restore it.
    const std::string version = StringAt(change_.document, {"metadata", "resourceVersion"});
    return info.resource->create_on_update && (version.empty() || version == "0");
  }

  Result<Done> BeginCreate(WriteAttempt& attempt) const {
    const RequestInfo& info = attempt.context.info;
    attempt.operation = Operation::kCreate;
    KUBE_RETURN_IF_ERROR(SetObject(attempt, Json::object()));
    if (change_.kind == UpdateKind::kPut) {
      KUBE_RETURN_IF_ERROR(RecordOwners(attempt, attempt.object));
    } else if (const std::string uid = Uid(attempt.object); !uid.empty()) {
      return Conflict(*info.resource, info.name,
                      StrCat("uid mismatch: the provided object specified uid ", uid,
                             ", and no existing object was found"));
    }
    return CheckMayCreate(attempt.context, info.name);
  }

  Result<Done> SetObject(WriteAttempt& attempt, const Json& old) const {
    const RequestInfo& info = attempt.context.info;
    if (change_.kind == UpdateKind::kApply) {
      KUBE_ASSIGN_OR_RETURN(attempt.object, ApplyTo(change_.applied, attempt, old));
      if (Name(attempt.object).empty())
        return BadRequest(StrCat("the name of the object (", info.name,
                                 " based on URL) was undeterminable: name must be provided"));
      return CheckPlace(info, attempt.object);
    }
    KUBE_ASSIGN_OR_RETURN(attempt.object, change_.Of(info, old, attempt.warnings));
    KUBE_RETURN_IF_ERROR(CheckListedObjects(*info.resource, attempt.object, &old));
    const Resource& resource = *info.resource;
    const bool is_of_status = resource.set_status_defaults != nullptr &&
                              info.scope() == UpdateScope::kStatus &&
                              At(attempt.object, {"spec"}) == At(old, {"spec"});
    (is_of_status ? resource.set_status_defaults : resource.set_defaults)(attempt.object);
    if (change_.kind == UpdateKind::kPut)
      DropRepeatedOwnerReferences(attempt, /*after_admission=*/false);
    if (attempt.is_create()) return Done{};
    if (AddNewDefaults(attempt, attempt.object) && SetsNewDefaults(attempt))
      attempt.stored_is_outdated = true;
    return RecordOwners(attempt, attempt.object);
  }

  // A client that sends those values itself must read them back, even if nothing else changes.
  bool SetsNewDefaults(const WriteAttempt& attempt) const {
    WriteAttempt original(attempt.context, attempt.view);
    if (!ReadStored(original).ok() || !original.stored) return false;
    const Result<Json> sent =
        change_.Of(attempt.context.info, original.stored->object, original.warnings);
    return sent.ok() && AddsField(*sent, original.stored->object);
  }

  const Change change_;
};

}  // namespace

Result<OperationPtr> MakeUpdate(Call& call) {
  KUBE_ASSIGN_OR_RETURN(Change change, Change::Decode(call));
  return OperationPtr(std::make_unique<UpdateOperation>(std::move(change)));
}

}  // namespace pintle::server::kube
