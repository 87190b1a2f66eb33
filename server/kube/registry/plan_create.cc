#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_annotations.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "server/kube/admission/admission.h"
#include "server/kube/admission/static_manifests.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/admin_access.h"
#include "server/kube/registry/escalation.h"
#include "server/kube/registry/param_access.h"
#include "server/kube/registry/plans.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {
namespace {

constexpr int kNameAttempts = 8;  // 27^5 suffixes: one attempt is nearly always enough

// Tries other suffixes while the generated name is taken. PlanStore rejects one that still is.
Result<Done> FindFreeName(const WriteAttempt& attempt, Json& object) {
  const RequestInfo& info = attempt.context.info;
  for (int i = 0; i < kNameAttempts; ++i) {
    KUBE_ASSIGN_OR_RETURN(
        const StoredPair taken,
        ReadPair(attempt.view, StorageKey(*info.resource, {info.name_space, Name(object)})));
    if (!taken) break;
    object["metadata"].erase("name");
    PrepareMetaForCreate(*info.resource, object, attempt.context.now);
  }
  return Done{};
}

}  // namespace

Result<Done> PrepareCreate(WriteAttempt& attempt, Json& object) {
  const PlanContext& context = attempt.context;
  const Resource& resource = *context.info.resource;
  KUBE_RETURN_IF_ERROR(CheckPlace(context.info, object));
  KUBE_RETURN_IF_ERROR(CheckGrant(context, object, nullptr));
  KUBE_RETURN_IF_ERROR(CheckParamAccess(context, attempt.view, object, nullptr));
  const bool generated = Name(object).empty();
  PrepareMetaForCreate(resource, object, context.now);
  // A generated name is settled first: a kind may write name and uid into other fields.
  if (generated) KUBE_RETURN_IF_ERROR(FindFreeName(attempt, object));
  if (resource.group.empty() && resource.kind == "Pod")
    WarnOfAppArmorAnnotations(object, "", attempt.warnings);
  resource.prepare_for_create(object, context.now);
  NameRequester(context, object);
  if (ServiceAddresses::Concerns(resource))
    KUBE_RETURN_IF_ERROR(ChooseAddresses(attempt, object, nullptr));

  FieldErrors errors;
  ValidateObjectMeta(object, resource, errors);
  resource.validate(object, nullptr, errors);
  if (resource.group == kAdmissionGroup && Name(object).ends_with(kStaticSuffix))
    AddInvalid(errors, "metadata.name", Name(object),
               StrCat("names ending with ", Quoted(kStaticSuffix),
                      " are reserved for static manifest-based configurations and cannot be "
                      "managed via the API"));
  KUBE_RETURN_IF_ERROR(CheckAdminAccess(attempt, object, nullptr, errors));
  if (!errors.empty()) return Invalid(resource, Name(object), errors);

  if (IsDefinitionKind(resource) && !context.info.options.dry_run)
    SettleDefinitionStatus(*context.registry, object, context.now);
  if (resource.warn != nullptr) resource.warn(object, nullptr, attempt.warnings);
  attempt.effect = WriteAttempt::Effect::kPut;
  attempt.plan.http_status = 201;
  return Done{};
}

}  // namespace pintle::server::kube
