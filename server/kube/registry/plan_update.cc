#include <algorithm>
#include <utility>

#include "server/kube/admission/admission.h"
#include "server/kube/admission/quotas.h"
#include "server/kube/admission/webhook/hook_stage.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/text.h"
#include "server/kube/registry/escalation.h"
#include "server/kube/registry/owners.h"
#include "server/kube/registry/plans.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"
#include "server/kube/storage/encryption/open_member.h"

namespace pintle::server::kube {
namespace {

Result<Done> CheckResourceVersion(const UpdateInput& input, const Json& object,
                                  const Stored& stored) {
  const Resource& resource = *input.context.resource;
  const std::string version = StringAt(object, {"metadata", "resourceVersion"});
  if (version.empty() || version == "0") {
    if (resource.unconditional_update || input.is_patch) return Done{};
    return Invalid(resource, input.name,
                   {{FieldError::Type::kInvalid, "metadata.resourceVersion",
                     "Invalid value: 0x0: must be specified for an update"}});
  }
  if (version != StrCat(stored.mod_revision)) return ModifiedConflict(resource, input.name);
  return Done{};
}

// A PUT's uid is a precondition; a patch's is checked as an immutable field.
Result<Done> CheckUid(const UpdateInput& input, const Json& object, const Json& old) {
  const std::string uid = Uid(object);
  if (input.is_patch || uid.empty() || uid == Uid(old)) return Done{};
  const std::string key =
      StorageKey(*input.context.resource, {input.context.name_space, input.name});
  return Conflict(*input.context.resource, input.name,
                  StrCat("StorageError: invalid object, Code: 4, Key: ", key,
                         ", ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID "
                         "in precondition: ",
                         uid, ", UID in object meta: ", Uid(old)));
}

void Keep(Json& object, const Json& old, const char* name) {
  const auto found = old.find(name);
  if (found == old.end()) {
    object.erase(name);
  } else {
    object[name] = *found;
  }
}

// What is written through one part of an object leaves the rest as it is.
void KeepOutsideScope(const UpdateInput& input, Json& object, const Json& old) {
  const Resource& resource = *input.context.resource;
  if (input.subresource != nullptr && input.subresource->keep != nullptr)
    return input.subresource->keep(object, old, input.context.now);
  switch (input.scope) {
    case UpdateScope::kMain:
      if (resource.has_status) Keep(object, old, "status");
      resource.prepare_for_update(object, old);
      break;
    case UpdateScope::kStatus: {
      Json kept = old;
      Keep(kept, object, "status");
      kept["metadata"] = object["metadata"];
      Keep(kept["metadata"], old["metadata"], "ownerReferences");
      if (resource.has_generation && !resource.status_writes_labels)
        Keep(kept["metadata"], old["metadata"], "labels");
      object = std::move(kept);
      break;
    }
    case UpdateScope::kFinalize: {
      Json kept = old;
      kept["spec"] = At(object, {"spec"}).is_object() ? object["spec"] : Json::object();
      object = std::move(kept);
      break;
    }
  }
}

// What was stored before a rule was there, or by another server, can still be changed (or be freed
// of its finalizers): only complaints that the change brings with it count.
void DropOldComplaints(const Resource& resource, const Json& old, FieldErrors& errors) {
  if (errors.empty() || errors.full()) return;  // an omitted error may be a new one
  FieldErrors before;
  ValidateObjectMeta(old, resource, before);
  resource.validate(old, nullptr, before);
  for (const FieldError& error : std::exchange(errors, {})) {
    const bool is_old = std::any_of(before.begin(), before.end(), [&](const FieldError& each) {
      return each.field == error.field && each.message == error.message;
    });
    if (!is_old) errors.Add(error);
  }
}

// A stricter schema can give a custom object more errors than DropOldComplaints can compare. Its
// finalizers must remain removable.
void ValidateContent(const Resource& resource, const Json& object, const Json& old,
                     FieldErrors& errors) {
  FieldErrors found;
  resource.validate(object, &old, found);
  if (found.full() && resource.shape != nullptr) {
    Json with_old_metadata = object;
    with_old_metadata["metadata"] = At(old, {"metadata"});
    if (with_old_metadata == old) return;
  }
  errors.Append(found);
}

// An object and its metadata.managedFields, apart.
struct Owned {
  Json object;
  Json owners;
};

Result<WritePlan> PlanWrite(const UpdateInput& input, const Stored& stored, const Json& old_owners,
                            Owned next, const kv::ReadView& view, WritePlan plan) {
  const PlanContext& context = input.context;
  if (ServiceAddresses::Concerns(*context.resource) && input.scope == UpdateScope::kMain)
    KUBE_RETURN_IF_ERROR(context.addresses->Allocate(view, next.object, &stored.object, plan.txn));
  SetResourceVersion(next.object, stored.mod_revision);
  // What changes nothing writes nothing, and no watcher hears of it: controllers come to rest. The
  // times of managers alone are nothing.
  plan.object = std::move(next.object);
  std::string key = StorageKey(*context.resource, {context.name_space, input.name});
  if (plan.object == stored.object && ownership::SameOwners(next.owners, old_owners)) {
    plan.txn = {};
    PutOwners(plan.object, old_owners);
    if (!IsStale(view, key)) return plan;
  } else {
    PutOwners(plan.object, std::move(next.owners));
  }
  if (IsBeingDeleted(plan.object) && NothingHoldsIt(plan.object))
    return PlanRemoval(context, stored, std::move(plan.object), view);
  plan.txn.guards.push_back({key, stored.mod_revision});
  plan.txn.puts.push_back(
      {std::move(key), EncodeStored(*context.resource, plan.object), context.lease});
  return plan;
}

}  // namespace

Result<WritePlan> PlanUpdate(const UpdateInput& input, const kv::ReadView& view) {
  const Resource& resource = *input.context.resource;
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> stored,
                        ReadObject(view, resource, {input.context.name_space, input.name}));
  if (!stored) {
    if (!input.create) return NotFound(resource, input.name);
    KUBE_ASSIGN_OR_RETURN(Json created, input.create());
    const std::string uid = input.is_apply ? Uid(created) : "";
    if (!uid.empty())
      return Conflict(resource, input.name,
                      StrCat("uid mismatch: the provided object specified uid ", uid,
                             ", and no existing object was found"));
    KUBE_RETURN_IF_ERROR(CheckMayCreate(input.context, input.name));
    return PlanCreate(input.context, std::move(created), view);
  }
  KUBE_ASSIGN_OR_RETURN(Json object, input.change(stored->object));
  Json sent_owners = TakeOwners(object);
  const Json old_owners = TakeOwners(stored->object);
  const Json& old = stored->object;
  if (Name(object) != input.name)
    return BadRequest(StrCat("the name of the object (", Name(object),
                             ") does not match the name on the URL (", input.name, ")"));
  KUBE_RETURN_IF_ERROR(CheckUid(input, object, old));
  KUBE_RETURN_IF_ERROR(CheckResourceVersion(input, object, *stored));
  KeepOutsideScope(input, object, old);
  WritePlan plan;
  AdmissionRequest admission{input.context, view, plan, input.scope, &old};
  KUBE_RETURN_IF_ERROR(ChangeByAdmission(admission, object));
  if (input.context.hooks != nullptr && input.context.hooks->Pass(object, &old)) return plan;

  FieldErrors errors;
  PrepareMetaForUpdate(resource, object, old, input.scope == UpdateScope::kMain, errors);
  if (sent_owners != old_owners) ValidateSentOwners(sent_owners, errors);
  ValidateObjectMeta(object, resource, errors);
  ValidateContent(resource, object, old, errors);
  if (input.subresource != nullptr && input.subresource->validate != nullptr)
    input.subresource->validate(object, old, errors);
  DropOldComplaints(resource, old, errors);
  if (!errors.empty()) return Invalid(resource, input.name, errors);
  KUBE_RETURN_IF_ERROR(CheckGrant(input.context, object, &old));
  KUBE_RETURN_IF_ERROR(CheckByAdmission(admission, object));
  if (IsDefinitionKind(resource) && input.scope == UpdateScope::kMain && !IsBeingDeleted(old))
    SettleDefinitionStatus(*input.context.registry, object, input.context.now);
  Owned next;
  next.owners = input.is_apply ? std::move(sent_owners)
                               : OwnersAfterUpdate(input, old, object, old_owners, sent_owners);
  next.object = std::move(object);
  return PlanWrite(input, *stored, old_owners, std::move(next), view, std::move(plan));
}

Result<WritePlan> PlanRemoval(const PlanContext& context, const Stored& stored, Json answer,
                              const kv::ReadView& view) {
  const Resource& resource = *context.resource;
  WritePlan plan;
  std::string key = StorageKey(resource, {context.name_space, Name(stored.object)});
  plan.txn.guards.push_back({key, stored.mod_revision});
  plan.txn.deletes.push_back(std::move(key));
  if (ServiceAddresses::Concerns(resource))
    KUBE_RETURN_IF_ERROR(context.addresses->Release(view, stored.object, plan.txn));
  KUBE_RETURN_IF_ERROR(ChargeQuotas(context, view, &stored.object, nullptr, plan.txn));
  plan.object = std::move(answer);
  plan.sets_resource_version = plan.object.value("kind", "") != "Status";
  return plan;
}

}  // namespace pintle::server::kube
