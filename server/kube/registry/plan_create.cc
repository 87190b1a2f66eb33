#include "server/kube/admission/admission.h"
#include "server/kube/admission/webhook/hook_stage.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/text.h"
#include "server/kube/registry/escalation.h"
#include "server/kube/registry/plans.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

constexpr int kNameAttempts = 8;  // 27^5 suffixes: one attempt is nearly always enough

// A text in which neither word stands needs no document to say so.
Result<bool> IsTerminating(const Resource& namespaces, const kv::KeyValueView& pair) {
  const std::string_view text = pair.value;
  if (text.starts_with('{') && !Contains(text, "Terminating") &&
      !Contains(text, "deletionTimestamp"))
    return false;
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(namespaces, pair));
  return StringAt(object, {"status", "phase"}) == "Terminating" || IsBeingDeleted(object);
}

// Nothing is created in a namespace that is absent or going away; the guard keeps it so until the
// write. The stored namespace.
Result<kv::EncodedKeyValue> GuardNamespace(const PlanContext& context, const std::string& name,
                                           const kv::ReadView& view, StoreTxn& txn) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  std::string key = StorageKey(*namespaces, {"", context.name_space});
  KUBE_ASSIGN_OR_RETURN(kv::EncodedKeyValue found, ReadPair(view, key));
  if (found == nullptr) return NotFound(*namespaces, context.name_space);
  kv::KeyValueView pair;
  if (!kv::ParseKeyValue(*found, pair)) return InternalError("unreadable pair in the store");
  KUBE_ASSIGN_OR_RETURN(bool terminating, IsTerminating(*namespaces, pair));
  if (terminating) {
    const std::string why = StrCat("unable to create new content in namespace ", context.name_space,
                                   " because it is being terminated");
    StatusError error = Forbidden(*context.resource, name, why);
    error.details["causes"] =
        Json::array({{{"reason", "NamespaceTerminating"},
                      {"message", StrCat("namespace ", context.name_space, " is being terminated")},
                      {"field", "metadata.namespace"}}});
    return error;
  }
  txn.guards.push_back({std::move(key), pair.mod_revision});
  return found;
}

Result<bool> Exists(const kv::ReadView& view, const Resource& resource, const ObjectKey& key) {
  KUBE_ASSIGN_OR_RETURN(kv::EncodedKeyValue pair, ReadPair(view, StorageKey(resource, key)));
  return pair != nullptr;
}

// Clients tell by the text whether the name will be free soon.
Result<Done> Taken(const PlanContext& context, const std::string& name, const kv::ReadView& view) {
  StatusError error = AlreadyExists(*context.resource, name);
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> there,
                        ReadObject(view, *context.resource, {context.name_space, name}));
  if (there && IsBeingDeleted(there->object))
    error.message = StrCat("object is being deleted: ", error.message);
  return error;
}

// A free name: the one given, or another suffix while a generated one is taken.
Result<Done> SettleName(const PlanContext& context, Json& object, bool generated,
                        const kv::ReadView& view) {
  for (int attempt = 0;; ++attempt) {
    KUBE_ASSIGN_OR_RETURN(bool taken,
                          Exists(view, *context.resource, {context.name_space, Name(object)}));
    if (!taken) return Done{};
    if (!generated || attempt == kNameAttempts) return Taken(context, Name(object), view);
    object["metadata"].erase("name");
    PrepareMetaForCreate(*context.resource, object, context.now);
  }
}

}  // namespace

Result<WritePlan> PlanCreate(const PlanContext& context, Json object, const kv::ReadView& view) {
  const Resource& resource = *context.resource;
  WritePlan plan;
  plan.http_status = 201;
  const bool generated = Name(object).empty();
  AdmissionRequest admission{context, view, plan};
  if (resource.namespaced) {
    KUBE_ASSIGN_OR_RETURN(admission.name_space,
                          GuardNamespace(context, Name(object), view, plan.txn));
  }
  KUBE_RETURN_IF_ERROR(ChangeByAdmission(admission, object));
  if (context.hooks != nullptr && context.hooks->Pass(object, nullptr)) return plan;
  KUBE_RETURN_IF_ERROR(CheckGrant(context, object, nullptr));
  PrepareMetaForCreate(resource, object, context.now);
  // A generated name is settled first: a kind may write name and uid into other fields.
  if (generated) KUBE_RETURN_IF_ERROR(SettleName(context, object, generated, view));
  resource.prepare_for_create(object, context.now);
  NameRequester(context, object);

  FieldErrors errors;
  ValidateObjectMeta(object, resource, errors);
  resource.validate(object, nullptr, errors);
  if (!errors.empty()) return Invalid(resource, Name(object), errors);
  KUBE_RETURN_IF_ERROR(CheckByAdmission(admission, object));
  if (!generated) KUBE_RETURN_IF_ERROR(SettleName(context, object, generated, view));

  if (IsDefinitionKind(resource)) SettleDefinitionStatus(*context.registry, object, context.now);
  if (ServiceAddresses::Concerns(resource))
    KUBE_RETURN_IF_ERROR(context.addresses->Allocate(view, object, nullptr, plan.txn));
  std::string key = StorageKey(resource, {context.name_space, Name(object)});
  plan.txn.guards.push_back({key, 0});
  plan.txn.puts.push_back({std::move(key), EncodeStored(resource, object), context.lease});
  plan.object = std::move(object);
  return plan;
}

}  // namespace pintle::server::kube
