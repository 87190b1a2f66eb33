// The two ends of every write: the stored object, and the transaction that replaces it.
#include <algorithm>
#include <string>
#include <utility>

#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/admission/plugins/node_restriction.h"
#include "server/kube/admission/quota/quotas.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/allocator/service_ports.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/owners.h"
#include "server/kube/registry/plans.h"
#include "server/kube/storage/unknown_fields.h"

namespace pintle::server::kube {
namespace {

bool IsAdmissionRule(const Resource& resource) {
  return resource.group == kAdmissionGroup ||
         (resource.group.empty() &&
          (resource.plural == "resourcequotas" || resource.plural == "limitranges"));
}

// Clients tell by the text whether the name will be free soon.
Result<Done> CheckNameIsFree(const WriteAttempt& attempt, const std::string& key) {
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(attempt.view, key));
  if (!pair) return Done{};
  StatusError error = AlreadyExists(*attempt.context.info.resource, Name(attempt.plan.object));
  if (IsBeingDeleted(ParseStored(pair.value)))
    error.message = StrCat("object is being deleted: ", error.message);
  return error;
}

// With a conversion webhook, plan.object becomes what a read of the result would return: the
// webhook may lose fields.
Result<std::string> Encode(WriteAttempt& attempt) {
  const Resource& resource = *attempt.context.info.resource;
  if (resource.converter == nullptr || resource.stored_api_version.empty())
    return EncodeStored(resource, attempt.plan.object);
  Json converted = attempt.plan.object;
  KUBE_RETURN_IF_ERROR(
      attempt.conversions.Convert(resource, converted, resource.stored_api_version));
  std::string value = EncodeStored(converted);
  resource.crd->Refresh(converted);
  KUBE_RETURN_IF_ERROR(attempt.conversions.Convert(resource, converted, resource.group_version()));
  attempt.plan.object = std::move(converted);
  return value;
}

bool IsOutdated(const CustomDefinition& crd, std::string_view value, Parsing parsing) {
  const Json stored = ParseStored(value, parsing);
  if (StringAt(stored, {"apiVersion"}) != crd.storage_api_version) return true;
  Json refreshed = stored;
  crd.Refresh(refreshed);
  return refreshed != stored;
}

// The object has been pruned and defaulted by this revision of its CRD. Once that is terminating,
// writers yield to its cleanup: a new object would return with the next CRD of that name, and
// continuous updates would keep an old one from being deleted.
Result<Done> GuardDefinition(WriteAttempt& attempt) {
  const Resource& resource = *attempt.context.info.resource;
  const CustomDefinition& crd = *resource.crd;
  const Json& object = attempt.plan.object;
  if (crd.is_terminating && !attempt.stored)
    return Forbidden(resource, Name(object),
                     "create not allowed while custom resource definition is terminating");
  if (crd.is_terminating && !IsBeingDeleted(object))
    return ModifiedConflict(resource, Name(object));
  attempt.plan.txn.guards.push_back(
      {crd.key, std::max(crd.revision, attempt.context.crd_revision)});
  return Done{};
}

bool DiffersOnlyByDeletion(Json object, const Json& old) {
  for (const char* name : {"creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp",
                           "finalizers", "generation", "managedFields"}) {
    object["metadata"].erase(name);
    if (const Json& before = At(old, {"metadata", name}); !before.is_null())
      object["metadata"][name] = before;
  }
  return object == old;
}

// Refuses a write that would lose a field that this release does not know. An object that is being
// deleted must get through its last writes, and keeps the field where that is possible.
Result<Done> ProtectUnknownFields(const WriteAttempt& attempt, std::string& value) {
  const Resource& resource = *attempt.context.info.resource;
  const std::optional<Stored>& stored = attempt.stored;
  if (resource.shape != nullptr || !stored || !stored->pair) return Done{};
  const StoredPair& pair = stored->pair;
  const Json& object = attempt.plan.object;
  if (IsBeingDeleted(object)) {
    if (!CheckRewritable(*stored).ok() && DiffersOnlyByDeletion(object, stored->object))
      value = WithDeletionFields(pair.value, object).value_or(value);
    return Done{};
  }
  if (pair.value.starts_with(kProtobufMagic)) return CheckRewritable(*stored);
  const std::string field = FindUnknownField(*attempt.context.definition, stored->object);
  if (field.empty()) return Done{};
  return UnknownFieldError(pair.key, field);
}

int64_t StoredRevision(const WriteAttempt& attempt) {
  if (attempt.stored) return attempt.stored->mod_revision;
  return attempt.unreadable ? attempt.unreadable->mod_revision : 0;
}

Result<Done> TakeAddresses(const PlanContext& context, const StoreView& view, Json& service,
                           const Json* old, StoreTxn& txn) {
  KUBE_RETURN_IF_ERROR(context.addresses->Allocate(view, service, old, context.now, txn));
  const ServicePorts ports{view, context.addresses->node_ports, context.info.options.dry_run};
  return ports.Allocate(service, old, txn);
}

Result<Done> PlanPut(WriteAttempt& attempt, const StoreView& newest) {
  const PlanContext& context = attempt.context;
  const Json& object = attempt.plan.object;
  StoreTxn& txn = attempt.plan.txn;
  KUBE_ASSIGN_OR_RETURN(std::string value, Encode(attempt));
  KUBE_RETURN_IF_ERROR(ProtectUnknownFields(attempt, value));
  const Json* old = attempt.stored ? &attempt.stored->object : nullptr;
  if (attempt.has_addresses) {
    Json service = object;
    Result<Done> taken = TakeAddresses(context, newest, service, old, txn);
    attempt.lost_addresses = !taken.ok();
    KUBE_RETURN_IF_ERROR(std::move(taken));
  }
  KUBE_RETURN_IF_ERROR(ChargeQuotas(context, newest, old, &object, txn, attempt.uncounted_quota));
  std::string key = StorageKey(*context.info.resource, {context.info.name_space, Name(object)});
  const int64_t revision = StoredRevision(attempt);
  if (context.info.resource->crd != nullptr) KUBE_RETURN_IF_ERROR(GuardDefinition(attempt));
  if (revision == 0) KUBE_RETURN_IF_ERROR(CheckNameIsFree(attempt, key));
  txn.guards.push_back({key, revision});
  txn.puts.push_back({std::move(key), std::move(value), context.lease});
  return Done{};
}

Result<Done> PlanRemoval(WriteAttempt& attempt, const StoreView& newest) {
  const PlanContext& context = attempt.context;
  const RequestInfo& info = context.info;
  StoreTxn& txn = attempt.plan.txn;
  std::string key = StorageKey(*info.resource, {info.name_space, info.name});
  txn.guards.push_back({key, StoredRevision(attempt)});
  txn.deletes.push_back(std::move(key));
  const Json& old = attempt.stored->object;
  if (ServiceAddresses::Concerns(*info.resource)) {
    KUBE_RETURN_IF_ERROR(context.addresses->Release(newest, old, context.now, txn));
    const ServicePorts ports{newest, context.addresses->node_ports};
    KUBE_RETURN_IF_ERROR(ports.Release(old, txn));
  }
  return ChargeQuotas(context, newest, &old, nullptr, txn, attempt.uncounted_quota);
}

}  // namespace

Result<Done> ReadStored(WriteAttempt& attempt) {
  const RequestInfo& info = attempt.context.info;
  if (info.name.empty()) return Done{};
  const Resource& resource = *info.resource;
  KUBE_ASSIGN_OR_RETURN(
      const StoredPair pair,
      ReadPair(attempt.view.WithMissingKeys(), StorageKey(resource, {info.name_space, info.name})));
  if (!pair) return Done{};
  const Parsing parsing = attempt.context.parsing;
  Result<Json> object = DecodeStored(resource, pair, parsing);
  if (!object.ok()) {
    const bool deletes = info.verb == Verb::kDelete || info.verb == Verb::kDeleteCollection;
    const bool is_forced = info.verb == Verb::kDelete && info.options.deletion.ignores_read_error;
    if (IsAwaitingKey(pair.value) || (IsMissingKey(pair.value) && !is_forced) ||
        (!IsAdmissionRule(resource) && !is_forced && (!deletes || IsSealed(pair.value))))
      return std::move(object).error();
    attempt.unreadable = {pair.mod_revision, std::move(object).error()};
    return Done{};
  }
  attempt.stored_is_outdated = resource.crd != nullptr &&
                               !HasKnownOneSchema(resource, pair.create_revision) &&
                               IsOutdated(*resource.crd, pair.value, parsing);
  // A value that was put through the etcd port may lack it; the key decides.
  if (resource.namespaced) (*object)["metadata"]["namespace"] = info.name_space;
  KUBE_RETURN_IF_ERROR(attempt.conversions.Convert(resource, *object, resource.group_version()));
  attempt.stored = {*std::move(object), pair.mod_revision, pair};
  return CheckNodePatchTarget(attempt.context, attempt.stored->object);
}

Result<Done> RequireStored(const WriteAttempt& attempt) {
  if (attempt.stored) return Done{};
  if (attempt.unreadable) return attempt.unreadable->error;
  return NotFound(*attempt.context.info.resource, attempt.context.info.name);
}

Result<Done> ChooseAddresses(WriteAttempt& attempt, Json& service, const Json* old) {
  attempt.has_addresses = true;
  StoreTxn unused;
  return TakeAddresses(attempt.context, attempt.view, service, old, unused);
}

Result<Done> PlanStore(WriteAttempt& attempt, const StoreView& newest) {
  if (attempt.effect == WriteAttempt::Effect::kPut) return PlanPut(attempt, newest);
  if (attempt.effect == WriteAttempt::Effect::kRemove) return PlanRemoval(attempt, newest);
  if (attempt.effect == WriteAttempt::Effect::kNone) attempt.plan.txn = {};
  return Done{};
}

}  // namespace pintle::server::kube
