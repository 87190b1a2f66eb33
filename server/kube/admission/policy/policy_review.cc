#include "server/kube/admission/policy/policy_review.h"

#include <algorithm>
#include <utility>

#include "base/bounded_json.h"
#include "base/status_macros.h"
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

constexpr int64_t kPolicyBudget = 1'000'000;  // steps, for each binding, over all its parameters
constexpr size_t kMostNoteBytes = 10 << 10;

using Expression = AdmissionPolicy::Expression;

std::string OnOneLine(std::string_view text) {
  std::string line(Trim(text));
  std::replace(line.begin(), line.end(), '\n', ' ');
  return line;
}

class PolicyReview {
 public:
  explicit PolicyReview(AdmissionRequest& request) : request_(request), context_(request.context) {}

  Result<Done> Check(const BoundPolicy& bound) {
    return ForEachParam(bound, [&]() -> Result<Done> {
      for (const AdmissionPolicy::Check& check : bound.policy->checks)
        KUBE_RETURN_IF_ERROR(Apply(bound, check, request_.warnings));
      return TakeNotes(bound);
    });
  }

  Result<Done> Change(const BoundPolicy& bound) {
    if (!request_.reinvocation.ShouldInvoke(bound.binding.get())) return Done{};
    return ForEachParam(bound, [&]() -> Result<Done> {
      for (const AdmissionPolicy::Change& change : bound.policy->changes) {
        Result<Done> changed = Mutate(*bound.policy, change);
        if (request_.conversions.has_pending()) return changed;
        if (!changed.ok()) KUBE_RETURN_IF_ERROR(Fail(bound, changed.error().message));
      }
      if (bound.policy->reinvokes) request_.reinvocation.NoteInvoked(bound.binding.get());
      return Done{};
    });
  }

 private:
  // If the policy is for this write: with each of its parameters that meets the conditions.
  template <typename Act>
  Result<Done> ForEachParam(const BoundPolicy& bound, Act act) {
    KUBE_ASSIGN_OR_RETURN(const auto matched, bound.policy->matcher.Match(request_));
    if (!matched) return Done{};
    KUBE_ASSIGN_OR_RETURN(const auto bound_here, bound.binding->matcher.Match(request_));
    if (!bound_here) return Done{};
    KUBE_RETURN_IF_ERROR(ShowVersion(*matched));
    KUBE_RETURN_IF_ERROR(DecodeNamespace(request_));
    KUBE_ASSIGN_OR_RETURN(const std::vector<Json> params, FindParams(bound));
    budget_ = kPolicyBudget;
    for (const Json& each : params) {
      params_ = &each;
      KUBE_ASSIGN_OR_RETURN(const bool wanted, MeetsConditions(bound));
      if (wanted) KUBE_RETURN_IF_ERROR(act());
    }
    return Done{};
  }

  // Consecutive policies mostly match the same version, and share its copy.
  Result<Done> ShowVersion(const MatchedVersion& matched) {
    if (matched.row == matched_.row && matched.version == matched_.version) return Done{};
    KUBE_ASSIGN_OR_RETURN(objects_, ObjectsIn(request_, matched));
    matched_ = matched;
    attributes_ = RequestOf(request_, matched);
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
    if (bound.policy->param_kind.empty()) return std::vector<Json>(1);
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
    if (name_space.empty() && kind->namespaced) name_space = context_.info.name_space;
    std::vector<Json> params;
    if (!name.empty()) {
      KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found,
                            ReadObject(request_.view, *kind, {name_space, name}));
      if (found) params.push_back(std::move(found->object));
    } else if (!wanted.is_null()) {
      KUBE_ASSIGN_OR_RETURN(std::vector<Stored> all,
                            ReadRange(request_.view, *kind, CollectionRange(*kind, name_space)));
      for (Stored& each : all) {
        if (SelectorMatches(At(wanted, {"selector"}), At(each.object, {"metadata", "labels"})))
          params.push_back(std::move(each.object));
      }
    }
    Result<Done> outcome = Done{};
    for (Json& each : params) {  // all of them, for one call of the conversion webhook
      Result<Done> converted = request_.conversions.Convert(*kind, each, kind->group_version());
      if (!converted.ok()) outcome = std::move(converted);
    }
    if (!outcome.ok()) {
      if (request_.conversions.has_pending()) return std::move(outcome).error();
      KUBE_RETURN_IF_ERROR(Misconfigured(bound, outcome.error().message));
      return std::vector<Json>();
    }
    if (params.empty() && StringAt(wanted, {"parameterNotFoundAction"}) != "Allow")
      KUBE_RETURN_IF_ERROR(Misconfigured(
          bound, "no params found for policy binding with `Deny` parameterNotFoundAction"));
    return params;
  }

  absl::StatusOr<Json> Evaluate(const AdmissionPolicy& policy, const Expression& expression) {
    if (expression.code == nullptr)
      return absl::InvalidArgumentError("the expression cannot be compiled");
    return expression.code->EvaluateWith({{"object", &objects_.object},
                                          {"oldObject", &objects_.old},
                                          {"request", &attributes_},
                                          {"namespaceObject", &request_.namespace_object},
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
    StatusError error = Forbidden(*context_.info.resource, request_.name(), message);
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
    Json all = note.empty() ? Json::array() : base::ParseJson(note);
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

  Result<Done> Mutate(const AdmissionPolicy& policy, const AdmissionPolicy::Change& change) {
    const absl::StatusOr<Json> value = Evaluate(policy, change.expression);
    if (!value.ok()) return BadRequest(FailedText(change.expression, value.status()));
    Json object = objects_.object;
    if (change.is_patch) {
      KUBE_ASSIGN_OR_RETURN(object, ApplyPatch(PatchType::kJson, object, *value, nullptr));
    } else {
      if (!value->is_object()) return BadRequest("the expression made no Object");
      ownership::Merge(object, *value, TypeIn(context_.info, matched_).definition);
    }
    if (object == objects_.object) return Done{};
    KUBE_RETURN_IF_ERROR(AcceptMutation(request_, matched_, std::move(object)));
    KUBE_ASSIGN_OR_RETURN(objects_, ObjectsIn(request_, matched_));
    return Done{};
  }

  AdmissionRequest& request_;
  const PlanContext& context_;
  MatchedVersion matched_;  // of the next two
  VersionedObjects objects_;
  Json attributes_;               // the variable `request`
  const Json* params_ = nullptr;  // the present ones
  int64_t budget_ = 0;
};

}  // namespace

Result<Done> RunMutatingPolicies(const PolicySet::List& policies, AdmissionRequest& request) {
  if (request.object.is_null()) return Done{};
  Json object = request.object;
  Reinvocation reinvocation = request.reinvocation;
  PolicyReview review(request);
  for (const BoundPolicy& bound : policies) {
    Result<Done> changed = review.Change(bound);
    if (changed.ok()) continue;
    request.object = std::move(object);
    request.reinvocation = std::move(reinvocation);
    return changed;
  }
  return Done{};
}

Result<Done> RunValidatingPolicies(const PolicySet::List& policies, AdmissionRequest& request) {
  AuditNotes* const notes = request.context.audit_notes;
  AuditNotes notes_before = notes == nullptr ? AuditNotes() : *notes;
  PolicyReview review(request);
  for (const BoundPolicy& bound : policies) {
    Result<Done> checked = review.Check(bound);
    if (checked.ok()) continue;
    if (notes != nullptr && request.conversions.has_pending()) *notes = std::move(notes_before);
    return checked;
  }
  return Done{};
}

}  // namespace pintle::server::kube
