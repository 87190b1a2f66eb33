#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/update_errors.h"
#include "object/text.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/admin_access.h"
#include "server/kube/registry/claim_access.h"
#include "server/kube/registry/escalation.h"
#include "server/kube/registry/owners.h"
#include "server/kube/registry/param_access.h"
#include "server/kube/registry/plans.h"
#include "server/kube/registry/pod_certificates.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {
namespace {

Result<Done> CheckResourceVersion(const RequestInfo& info, UpdateKind kind, const Json& object,
                                  const Stored& stored) {
  const Resource& resource = *info.resource;
  const std::string version = StringAt(object, {"metadata", "resourceVersion"});
  if (version.empty() || version == "0") {
    if (resource.unconditional_update || kind == UpdateKind::kApply) return Done{};
    return Invalid(resource, info.name,
                   {{FieldError::Type::kInvalid, "metadata.resourceVersion",
                     "Invalid value: 0x0: must be specified for an update"}});
  }
  if (version != StrCat(stored.mod_revision)) return ModifiedConflict(resource, info.name);
  return Done{};
}

// A PUT's uid is a precondition; a patch's is checked as an immutable field.
Result<Done> CheckUid(const RequestInfo& info, UpdateKind kind, const Json& object,
                      const Json& old) {
  const std::string uid = Uid(object);
  if (kind != UpdateKind::kPut || uid.empty() || uid == Uid(old)) return Done{};
  const std::string key = StorageKey(*info.resource, {info.name_space, info.name});
  return Conflict(*info.resource, info.name,
                  StrCat("StorageError: invalid object, Code: 4, Key: ", key,
                         ", ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID "
                         "in precondition: ",
                         uid, ", UID in object meta: ", Uid(old)));
}

void Keep(Json& object, const Json& old, const std::string& name) {
  const auto found = old.find(name);
  if (found == old.end()) {
    object.erase(name);
  } else if (Json& value = object[name]; value != *found) {  // comparing costs less than copying
    value = *found;
  }
}

// What is written through one part of an object leaves the rest as it is.
void KeepOutsideScope(const RequestInfo& info, absl::Time now, Json& object, const Json& old) {
  const Resource& resource = *info.resource;
  if (info.scope() == UpdateScope::kMain) {
    if (resource.has_status) Keep(object, old, "status");
    resource.prepare_for_update(object, old);
    if (resource.date_update != nullptr) resource.date_update(object, old, now);
    return;
  }
  if (info.scope() == UpdateScope::kPart) {
    Json sent = std::move(object["metadata"]);
    info.subresource->keep(object, old, now);
    // As upstream, a change of this one is rejected rather than dropped.
    return Keep(object["metadata"], sent, "deletionGracePeriodSeconds");
  }
  const std::string_view open = info.scope() == UpdateScope::kStatus ? "status" : "spec";
  const auto is_fixed = [open](const std::string& name) {
    return name != open && name != "metadata";
  };
  erase_if(object.get_ref<Json::object_t&>(), [&](const auto& member) {
    return is_fixed(member.first) && !old.contains(member.first);
  });
  for (const auto& [name, value] : old.get_ref<const Json::object_t&>()) {
    if (is_fixed(name)) Keep(object, old, name);
  }
  for (const char* name : info.subresource->fixed_metadata)
    Keep(object["metadata"], old["metadata"], name);
  if (info.subresource->keep != nullptr) info.subresource->keep(object, old, now);
}

// An object that was stored before one of its fields had a default gets that default with its next
// update, also in a field that is immutable.
bool OnlyLacksDefaults(const RequestInfo& info, const Json& object, const Json& old) {
  if (info.resource->shape != nullptr) return false;
  Json defaulted = old;
  info.resource->set_defaults(defaulted);
  if (defaulted == old) return false;
  Json updated = object;  // what is outside the scope is the old object's
  info.resource->set_defaults(updated);
  return NewErrorsOf(*info.resource, info.subresource, updated, defaulted).empty();
}

Result<Done> ValidateUpdate(const RequestInfo& info, const Json& object, const Json& old,
                            FieldErrors errors) {
  const Resource& resource = *info.resource;
  const bool had_errors = !errors.empty();
  errors.Append(NewErrorsOf(resource, info.subresource, object, old));
  if (errors.empty() || (!had_errors && OnlyLacksDefaults(info, object, old))) return Done{};
  return Invalid(resource, info.name, errors);
}

}  // namespace

Result<Done> PrepareUpdate(WriteAttempt& attempt, Json& object, UpdateKind kind) {
  const PlanContext& context = attempt.context;
  const RequestInfo& info = context.info;
  const Resource& resource = *info.resource;
  Stored& stored = *attempt.stored;
  // Copying and comparing is cheaper without managedFields; both objects get them back below.
  Json owners = TakeOwners(object);
  Json old_owners = TakeOwners(stored.object);
  const Json& old = stored.object;
  KUBE_RETURN_IF_ERROR(CheckPlace(info, object));
  KUBE_RETURN_IF_ERROR(CheckUid(info, kind, object, old));
  KUBE_RETURN_IF_ERROR(CheckGrant(context, object, &old));
  KUBE_RETURN_IF_ERROR(CheckParamAccess(context, attempt.view, object, &old));
  KUBE_RETURN_IF_ERROR(CheckResourceVersion(info, kind, object, stored));
  KeepOutsideScope(info, context.now, object, old);
  FieldErrors errors;
  CheckClaimStatusAccess(context, object, old, errors);
  CheckPodCertificateDecision(context, object, old, errors);
  KUBE_RETURN_IF_ERROR(CheckAdminAccess(attempt, object, &old, errors));
  if (owners != old_owners) ValidateSentOwners(owners, errors);
  const bool is_main = info.scope() == UpdateScope::kMain;
  PrepareMetaForUpdate(resource, object, old, is_main || info.scope() == UpdateScope::kPart,
                       errors);
  const bool finalized = IsBeingDeleted(object) && NothingHoldsIt(object);
  if (ServiceAddresses::Concerns(resource) && is_main && !finalized)
    KUBE_RETURN_IF_ERROR(ChooseAddresses(attempt, object, &old));
  KUBE_RETURN_IF_ERROR(ValidateUpdate(info, object, old, std::move(errors)));

  if (IsDefinitionKind(resource) && !IsBeingDeleted(old) && !info.options.dry_run) {
    SettleDefinitionStatus(*context.registry, object, context.now);
  }
  const Warn& warn = is_main ? resource.warn : info.subresource->warn;
  if (warn != nullptr) warn(object, &old, attempt.warnings);
  SetResourceVersion(object, stored.mod_revision);

  // What changes nothing writes nothing, and no watcher hears of it: controllers come to rest. The
  // times of managers alone are nothing.
  const bool unchanged = At(object, {"status"}) == At(old, {"status"}) && object == old &&
                         ownership::SameOwners(owners, old_owners);
  if (!unchanged || attempt.stored_is_outdated ||
      attempt.view.IsStale(StorageKey(resource, {info.name_space, info.name})))
    attempt.effect = finalized ? WriteAttempt::Effect::kRemove : WriteAttempt::Effect::kPut;
  PutOwners(object, unchanged ? Json(old_owners) : std::move(owners));
  PutOwners(stored.object, std::move(old_owners));
  return Done{};
}

}  // namespace pintle::server::kube
