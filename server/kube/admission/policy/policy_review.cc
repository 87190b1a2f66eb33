#include "server/kube/admission/policy/policy_review.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "server/kube/admission/policy/policy_set.h"
#include "server/kube/admission/webhook/admission_review.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/patch.h"
#include "server/kube/meta/text.h"
#include "server/kube/ownership/merge.h"
#include "server/kube/registry/object_body.h"
#include "server/kube/request/registry.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kPolicyBudget = 1'000'000;  // steps, for all policies of a write
constexpr size_t kMostNoteBytes = 10 << 10;

using Expression = AdmissionPolicy::Expression;

std::string OnOneLine(std::string_view text) {
  std::string line(Trim(text));
  std::replace(line.begin(), line.end(), '\n', ' ');
  return line;
}

class PolicyReview {
 public:
  PolicyReview(const PlanContext& context, const kv::ReadView& view, const Json* object,
               const Json* old)
      : context_(context), view_(view) {
    write_.resource = context.resource;
    write_.subresource = context.subresource;
    write_.name_space = context.name_space;
    if (object != nullptr) write_.object = *object;
    if (old != nullptr) write_.old_object = *old;
    write_.name = Name(object != nullptr ? *object : *old);
  }

  Result<Done> Check(const PolicySet::List& policies, std::vector<std::string>& warnings) {
    return ForEachWanted(policies, [&](const BoundPolicy& bound) -> Result<Done> {
      for (const AdmissionPolicy::Check& check : bound.policy->checks)
        KUBE_RETURN_IF_ERROR(Apply(bound, check, warnings));
      return TakeNotes(bound);
    });
  }

  // The object as the policies leave it.
  Result<Json> Change(const PolicySet::List& policies) {
    const auto change_by = [this](const BoundPolicy& bound) -> Result<Done> {
      for (const AdmissionPolicy::Change& change : bound.policy->changes) {
        Result<Json> changed = Made(*bound.policy, change);
        if (changed.ok()) {
          write_.object = *std::move(changed);
        } else {
          KUBE_RETURN_IF_ERROR(Fail(bound, changed.error().message));
        }
      }
      return Done{};
    };
    KUBE_RETURN_IF_ERROR(ForEachWanted(policies, change_by));
    return std::move(write_.object);
  }

 private:
  // Those that are for this write, with each of their parameters.
  template <typename Act>
  Result<Done> ForEachWanted(const PolicySet::List& policies, Act act) {
    for (const BoundPolicy& bound : policies) {
      KUBE_ASSIGN_OR_RETURN(const std::vector<Json> params, Begin(bound));
      for (const Json& each : params) {
        params_ = &each;
        KUBE_ASSIGN_OR_RETURN(const bool wanted, MeetsConditions(bound));
        if (wanted) KUBE_RETURN_IF_ERROR(act(bound));
      }
    }
    return Done{};
  }

  // The parameters to evaluate it with, one after the other; none: it is not for this write.
  Result<std::vector<Json>> Begin(const BoundPolicy& bound) {
    const AdmissionPolicy& policy = *bound.policy;
    if (!policy.matcher.MayWant(*write_.resource, write_.subresource)) return std::vector<Json>();
    KUBE_RETURN_IF_ERROR(LookAtNamespace());
    const Json& labels = At(name_space_, {"metadata", "labels"});
    if (!policy.matcher.Wants(write_, labels) || !bound.binding->matcher.Wants(write_, labels))
      return std::vector<Json>();
    if (request_.is_null()) request_ = RequestOf(write_, *context_.user, context_.dry_run);
    if (policy.param_kind.empty()) return std::vector<Json>(1);
    return FindParams(bound);
  }

  Result<Done> LookAtNamespace() {
    if (write_.name_space.empty() || !name_space_.is_null()) return Done{};
    KUBE_ASSIGN_OR_RETURN(
        std::optional<Stored> found,
        ReadObject(view_, *FindResource("", "v1", "namespaces"), {"", write_.name_space}));
    if (found) name_space_ = std::move(found->object);
    return Done{};
  }

  const Resource* KindOfParams(const AdmissionPolicy& policy) const {
    if (context_.registry == nullptr) return nullptr;
    const std::vector<const Resource*>& all = context_.registry->resources();
    const auto found = std::find_if(all.begin(), all.end(), [&](const Resource* row) {
      return row->kind == policy.param_kind && row->group_version() == policy.param_version;
    });
    return found == all.end() ? nullptr : *found;
  }

  Result<std::vector<Json>> FindParams(const BoundPolicy& bound) {
    const Json& wanted = bound.binding->params;
    const std::string name = StringAt(wanted, {"name"});
    const Resource* kind = KindOfParams(*bound.policy);
    if (kind == nullptr) {
      KUBE_RETURN_IF_ERROR(Misconfigured(
          bound, StrCat("failed to find resource referenced by paramKind: '",
                        bound.policy->param_version, ", Kind=", bound.policy->param_kind, "'")));
      return std::vector<Json>();
    }
    std::string name_space = StringAt(wanted, {"namespace"});
    if (name_space.empty() && kind->namespaced) name_space = write_.name_space;
    std::vector<Json> params;
    if (!name.empty()) {
      KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found,
                            ReadObject(view_, *kind, {name_space, name}));
      if (found) params.push_back(std::move(found->object));
    } else if (!wanted.is_null()) {
      KUBE_ASSIGN_OR_RETURN(std::vector<Stored> all,
                            ReadRange(view_, *kind, CollectionRange(*kind, name_space)));
      for (Stored& each : all) {
        if (SelectorMatches(At(wanted, {"selector"}), At(each.object, {"metadata", "labels"})))
          params.push_back(std::move(each.object));
      }
    }
    if (params.empty() && StringAt(wanted, {"parameterNotFoundAction"}) != "Allow")
      KUBE_RETURN_IF_ERROR(Misconfigured(
          bound, "no params found for policy binding with `Deny` parameterNotFoundAction"));
    return params;
  }

  absl::StatusOr<Json> Evaluate(const AdmissionPolicy& policy, const Expression& expression) {
    if (expression.code == nullptr)
      return absl::InvalidArgumentError("the expression cannot be compiled");
    return expression.code->EvaluateWith({{"object", &write_.object},
                                          {"oldObject", &write_.old_object},
                                          {"request", &request_},
                                          {"namespaceObject", &name_space_},
                                          {"params", params_}},
                                         budget_, &policy.variables);
  }

  // All of them true. One that is false decides, even beside one that fails.
  Result<bool> MeetsConditions(const BoundPolicy& bound) {
    std::string failure;
    for (const Expression& each : bound.policy->conditions) {
      const absl::StatusOr<Json> holds = Evaluate(*bound.policy, each);
      if (holds.ok() && *holds == false) return false;
      if (!holds.ok()) failure = FailedText(each, holds.status());
    }
    if (failure.empty()) return true;
    KUBE_RETURN_IF_ERROR(Fail(bound, failure));
    return false;
  }

  static std::string FailedText(const Expression& expression, const absl::Status& status) {
    return StrCat("expression '", OnOneLine(expression.text),
                  "' resulted in error: ", std::string(status.message()));
  }

  Result<Done> Apply(const BoundPolicy& bound, const AdmissionPolicy::Check& check,
                     std::vector<std::string>& warnings) {
    const absl::StatusOr<Json> holds = Evaluate(*bound.policy, check.expression);
    if (holds.ok() && *holds == true) return Done{};
    if (!holds.ok() && !bound.policy->is_required) return Done{};
    const std::string why =
        holds.ok() ? MessageOf(*bound.policy, check) : FailedText(check.expression, holds.status());
    const PolicyBinding& binding = *bound.binding;
    if (binding.audits) NoteFailure(bound, check, why);
    if (binding.warns)
      warnings.push_back(StrCat("Validation failed for ValidatingAdmissionPolicy '",
                                bound.policy->name, "' with binding '", binding.name, "': ", why));
    if (!binding.denies) return Done{};
    return Denied(bound, why, check.reason);
  }

  std::string MessageOf(const AdmissionPolicy& policy, const AdmissionPolicy::Check& check) {
    if (!check.message_expression.text.empty()) {
      const absl::StatusOr<Json> made = Evaluate(policy, check.message_expression);
      const std::string text = made.ok() && made->is_string() ? made->get<std::string>() : "";
      if (!Trim(text).empty() && !Contains(text, "\n")) return std::string(Trim(text));
    }
    if (!check.message.empty()) return check.message;
    return StrCat("failed expression: ", OnOneLine(check.expression.text));
  }

  StatusError Denied(const BoundPolicy& bound, std::string_view why,
                     const std::string& reason) const {
    const bool validates = bound.policy->changes.empty();
    const std::string message =
        StrCat(validates ? "Validating" : "Mutating", "AdmissionPolicy '", bound.policy->name,
               "' with binding '", bound.binding->name, "' denied request: ", why);
    StatusError error = Forbidden(*context_.resource, write_.name, message);
    error.reason = reason.empty() ? "Invalid" : reason;
    error.code = error.reason == "Forbidden"               ? 403
                 : error.reason == "RequestEntityTooLarge" ? 413
                                                           : 422;
    error.details["causes"] = Json::array({{{"message", message}}});
    return error;
  }

  Result<Done> Fail(const BoundPolicy& bound, std::string_view why) const {
    if (!bound.policy->is_required) return Done{};
    return Denied(bound, why, "");
  }
  Result<Done> Misconfigured(const BoundPolicy& bound, std::string_view why) const {
    return Fail(bound, StrCat("failed to configure binding: ", why));
  }

  void NoteFailure(const BoundPolicy& bound, const AdmissionPolicy::Check& check,
                   const std::string& why) {
    if (context_.audit_notes == nullptr) return;
    std::string& note =
        (*context_.audit_notes)["validation.policy.admission.k8s.io/validation_failure"];
    Json all = note.empty() ? Json::array() : Json::parse(note, nullptr, false);
    const auto index = &check - bound.policy->checks.data();
    all.push_back({{"message", why},
                   {"policy", bound.policy->name},
                   {"binding", bound.binding->name},
                   {"expressionIndex", index},
                   {"validationActions", Json::array({"Audit"})}});
    if (std::string text = Dump(all); text.size() <= kMostNoteBytes) note = std::move(text);
  }

  Result<Done> TakeNotes(const BoundPolicy& bound) {
    for (const AdmissionPolicy::Note& each : bound.policy->notes) {
      const absl::StatusOr<Json> value = Evaluate(*bound.policy, each.value);
      if (!value.ok()) {
        KUBE_RETURN_IF_ERROR(Fail(bound, FailedText(each.value, value.status())));
      } else if (value->is_string() && !value->empty() && context_.audit_notes != nullptr) {
        (*context_.audit_notes)[StrCat(bound.policy->name, "/", each.key)] =
            value->get<std::string>().substr(0, kMostNoteBytes);
      }
    }
    return Done{};
  }

  Result<Json> Made(const AdmissionPolicy& policy, const AdmissionPolicy::Change& change) {
    const absl::StatusOr<Json> value = Evaluate(policy, change.expression);
    if (!value.ok()) return BadRequest(FailedText(change.expression, value.status()));
    Json object = write_.object;
    if (change.is_patch) {
      KUBE_ASSIGN_OR_RETURN(object, ApplyPatch(PatchType::kJson, object, *value, nullptr));
    } else {
      if (!value->is_object()) return BadRequest("the expression made no Object");
      ownership::Merge(object, *value, context_.definition);
    }
    return DecodeChanged(*context_.resource, std::move(object));
  }

  const PlanContext& context_;
  const kv::ReadView& view_;
  HookedWrite write_;
  Json name_space_;               // null: none, or not read yet
  Json request_;                  // null: not asked for yet
  const Json* params_ = nullptr;  // the present ones
  int64_t budget_ = kPolicyBudget;
};

// Nobody can lock the cluster by a policy that refuses its own removal.
bool IsReviewed(const PlanContext& context) {
  return context.policies != nullptr && context.user != nullptr &&
         context.resource->group != "admissionregistration.k8s.io";
}

bool MayConcern(const PolicySet::List& policies, const PlanContext& context) {
  return std::any_of(policies.begin(), policies.end(), [&](const BoundPolicy& bound) {
    return bound.policy->matcher.MayWant(*context.resource, context.subresource);
  });
}

}  // namespace

bool PoliciesMayConcern(const PlanContext& context) {
  return IsReviewed(context) && MayConcern(*context.policies->validating(), context);
}

Result<Done> CheckByPolicies(const PlanContext& context, const kv::ReadView& view,
                             const Json* object, const Json* old,
                             std::vector<std::string>& warnings) {
  if (!IsReviewed(context)) return Done{};
  const PolicySet::ListPtr policies = context.policies->validating();
  if (!MayConcern(*policies, context)) return Done{};
  return PolicyReview(context, view, object, old).Check(*policies, warnings);
}

Result<Done> ChangeByPolicies(const PlanContext& context, const kv::ReadView& view, Json& object,
                              const Json* old) {
  if (!IsReviewed(context)) return Done{};
  const PolicySet::ListPtr policies = context.policies->mutating();
  if (!MayConcern(*policies, context)) return Done{};
  KUBE_ASSIGN_OR_RETURN(object, PolicyReview(context, view, &object, old).Change(*policies));
  return Done{};
}

}  // namespace pintle::server::kube
