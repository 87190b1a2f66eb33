#include "server/kube/registry/param_access.h"

#include <optional>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

// A kind that is not known yet may turn out to be any of its group.
bool MayRead(const PlanContext& context, const Json& param_kind, Attributes attributes) {
  attributes.user = context.info.user;
  attributes.group = attributes.version = attributes.resource = "*";
  const std::string api_version = StringAt(param_kind, {"apiVersion"});
  if (const size_t slash = api_version.find('/'); !api_version.empty()) {
    attributes.group = slash == std::string::npos ? "" : api_version.substr(0, slash);
    attributes.version = api_version.substr(slash + 1);
  }
  if (const Resource* row = context.registry->FindKind(api_version, StringAt(param_kind, {"kind"})))
    attributes.resource = row->plural;
  return context.authorizer->Authorize(attributes).allowed;
}

bool Changes(const Json& object, const Json* old, const char* field) {
  return old == nullptr || At(object, {"spec", field}) != At(*old, {"spec", field});
}

void CheckPolicyParams(const PlanContext& context, const Json& policy, const Json* old,
                       FieldErrors& errors) {
  const Json& kind = At(policy, {"spec", "paramKind"});
  if (kind.is_null() || !Changes(policy, old, "paramKind")) return;
  if (MayRead(context, kind, {.verb = "get", .name_space = "*", .name = "*"})) return;
  AddForbidden(
      errors, "spec.paramKind",
      StrCat("user ", Quoted(context.info.user->name),
             " must have \"get\" permission on all objects of the referenced paramKind (kind=",
             StringAt(kind, {"kind"}), ", apiVersion=", StringAt(kind, {"apiVersion"}), ")"));
}

void CheckBindingParams(const PlanContext& context, const StoreView& view, const Json& binding,
                        const Json* old, FieldErrors& errors) {
  const Json& reference = At(binding, {"spec", "paramRef"});
  if (reference.is_null() ||
      (!Changes(binding, old, "paramRef") && !Changes(binding, old, "policyName")))
    return;
  const Resource& bindings = *context.info.resource;
  const Resource& policies =
      *FindResource(bindings.group, bindings.version,
                    bindings.plural.starts_with("mutating") ? "mutatingadmissionpolicies"
                                                            : "validatingadmissionpolicies");
  const Result<std::optional<Stored>> policy =
      ReadObject(view, policies, {"", StringAt(binding, {"spec", "policyName"})});
  const Json kind = policy.ok() && *policy ? At((*policy)->object, {"spec", "paramKind"}) : Json();
  const std::string name = StringAt(reference, {"name"});
  const std::string verb = name.empty() ? "list" : "get";
  if (MayRead(context, kind,
              {.verb = verb, .name_space = StringAt(reference, {"namespace"}), .name = name}))
    return;
  AddForbidden(errors, "spec.paramRef",
               StrCat("user ", Quoted(context.info.user->name), " does not have ", Quoted(verb),
                      " permission on the object referenced by paramRef"));
}

}  // namespace

Result<Done> CheckParamAccess(const PlanContext& context, const StoreView& view, const Json& object,
                              const Json* old) {
  const Resource& resource = *context.info.resource;
  if (resource.group != "admissionregistration.k8s.io" || context.authorizer == nullptr ||
      context.info.user == nullptr || context.info.subresource != nullptr)
    return Done{};
  FieldErrors errors;
  if (resource.plural.ends_with("policies")) CheckPolicyParams(context, object, old, errors);
  if (resource.plural.ends_with("bindings")) CheckBindingParams(context, view, object, old, errors);
  if (errors.empty()) return Done{};
  return Invalid(resource, Name(object), errors);
}

}  // namespace pintle::server::kube
