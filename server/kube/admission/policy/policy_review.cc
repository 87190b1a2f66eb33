#include "server/kube/admission/policy/policy_review.h"

#include <algorithm>
#include <utility>

#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "object/json_selectors.h"
#include "object/text.h"
#include "server/kube/admission/webhook/admission_review.h"
#include "server/kube/cel/json_values.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/patch.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/ownership/merge.h"
#include "server/kube/request/object_body.h"
#include "server/kube/request/registry.h"
#include "server/kube/selection/selected_objects.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxPolicyMessageBytes = 5 << 10;
constexpr size_t kMostNoteBytes = 10 << 10;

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
      ExpressionInput input = InputFor(bound);
      for (const AdmissionPolicy::Check& check : bound.policy->checks)
        KUBE_RETURN_IF_ERROR(Apply(bound, check, input));
      return TakeNotes(bound, input);
    });
  }

  Result<Done> Change(const BoundPolicy& bound) {
    if (!request_.reinvocation.ShouldInvoke(bound.binding.get())) return Done{};
    return ForEachParam(bound, [&]() -> Result<Done> {
      for (const AdmissionPolicy::Change& change : bound.policy->changes) {
        Result<Done> changed = Mutate(bound, change);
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
    // Upstream has a budget for each parameter. Here they share one, as their number has no limit.
    budget_ = cel::Budget(cel::kObjectCostLimit);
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
    return context_.registry->FindKind(policy.param_version, policy.param_kind);
  }

  Result<std::vector<Json>> FindParams(const BoundPolicy& bound) {
    const Json& wanted = bound.binding->params;
    if (bound.policy->param_kind.empty()) return std::vector<Json>(1);
    const std::string name = StringAt(wanted, {"name"});
    const Resource* kind = KindOfParams(*bound.policy);
    if (kind == nullptr) {
      KUBE_RETURN_IF_ERROR(Misconfigured(
          bound, StrCat("failed to find resource referenced by paramKind: '",
                        bound.policy->param_version, ", Kind=", bound.policy->param_kind, "'")));
      return std::vector<Json>();
    }
    if (wanted.is_null()) return std::vector<Json>(1);
    std::string name_space = StringAt(wanted, {"namespace"});
    if (name_space.empty() && kind->namespaced) name_space = context_.info.name_space;
    std::vector<Json> params;
    if (!name.empty()) {
      KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found,
                            ReadObject(request_.view, *kind, {name_space, name}));
      if (found) params.push_back(std::move(found->object));
    } else {
      KUBE_ASSIGN_OR_RETURN(params,
                            ReadSelected(request_.view, *kind, name_space, At(wanted, {"selector"}),
                                         context_.indexes, context_.executor));
    }
    Result<Done> outcome = Done{};
    for (Json& each : params) {  // all of them, for one call of the conversion webhook
      Result<Done> converted = request_.conversions.Convert(*kind, each, kind->group_version());
      if (!converted.ok()) outcome = std::move(converted);
    }
    if (!outcome.ok()) {
      KUBE_RETURN_IF_ERROR(Misconfigured(bound, outcome.error().message));
      return std::vector<Json>();
    }
    if (params.empty() && StringAt(wanted, {"parameterNotFoundAction"}) != "Allow")
      KUBE_RETURN_IF_ERROR(Misconfigured(
          bound, "no params found for policy binding with `Deny` parameterNotFoundAction"));
    return params;
  }

  ExpressionInput InputFor(const BoundPolicy& bound) {
    return {request_, objects_, attributes_, *params_, bound.policy->variables, budget_};
  }

  Result<bool> MeetsConditions(const BoundPolicy& bound) {
    if (bound.policy->conditions.empty()) return true;
    const cel::Value holds = InputFor(bound).AllHold(bound.policy->conditions);
    if (!holds.is_error() || !bound.policy->is_required) return holds.is_true();
    const std::string why(holds.text());
    KUBE_RETURN_IF_ERROR(bound.policy->changes.empty() ? TakeActions(bound, 0, why, "")
                                                       : Fail(bound, why));
    return false;
  }

  Result<Done> Apply(const BoundPolicy& bound, const AdmissionPolicy::Check& check,
                     ExpressionInput& input) {
    const cel::Value holds = input.Evaluate(check.expression);
    if (holds.is_true() || (holds.is_error() && !bound.policy->is_required)) return Done{};
    const auto index = static_cast<size_t>(&check - bound.policy->checks.data());
    if (holds.is_error()) return TakeActions(bound, index, std::string(holds.text()), "");
    return TakeActions(bound, index, MessageOf(check, input), check.reason);
  }

  // The binding's validationActions.
  Result<Done> TakeActions(const BoundPolicy& bound, size_t index, const std::string& why,
                           const std::string& reason) {
    const PolicyBinding& binding = *bound.binding;
    if (binding.audits) NoteFailure(bound, index, why);
    if (binding.warns)
      request_.warnings.push_back(StrCat("Validation failed for ValidatingAdmissionPolicy '",
                                         bound.policy->name, "' with binding '", binding.name,
                                         "': ", OnOneLine(why)));
    if (!binding.denies) return Done{};
    return Denied(bound, why, reason);
  }

  static std::string MessageOf(const AdmissionPolicy::Check& check, ExpressionInput& input) {
    if (!check.message_expression.text.empty()) {
      const cel::Value made = input.Evaluate(check.message_expression);
      const std::string_view text = made.is(cel::Kind::kString) ? Trim(made.text()) : "";
      if (!text.empty() && text.size() <= kMaxPolicyMessageBytes && !Contains(text, "\n"))
        return std::string(text);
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

  void NoteFailure(const BoundPolicy& bound, size_t index, const std::string& why) {
    if (context_.audit_notes == nullptr) return;
    std::string& note =
        (*context_.audit_notes)["validation.policy.admission.k8s.io/validation_failure"];
    // In upstream's order of keys, for those who match the text.
    std::string text =
        StrCat(note.empty() ? "[" : note.substr(0, note.size() - 1) + ",",
               "{\"message\":", Dump(why), ",\"policy\":", Dump(bound.policy->name),
               ",\"binding\":", Dump(bound.binding->name), ",\"expressionIndex\":", index,
               ",\"validationActions\":", Dump(bound.binding->actions), "}]");
    if (text.size() <= kMostNoteBytes) note = std::move(text);
  }

  Result<Done> TakeNotes(const BoundPolicy& bound, ExpressionInput& input) {
    for (const AdmissionPolicy::Note& each : bound.policy->notes) {
      const cel::Value value = input.Evaluate(each.value);
      if (value.is_error()) KUBE_RETURN_IF_ERROR(Fail(bound, value.text()));
      const std::string_view text = value.is(cel::Kind::kString) ? Trim(value.text()) : "";
      if (!text.empty() && context_.audit_notes != nullptr)
        (*context_.audit_notes)[StrCat(bound.policy->name, "/", each.key)] =
            text.substr(0, kMostNoteBytes);
    }
    return Done{};
  }

  Result<Json> EvaluateToJson(const BoundPolicy& bound, const AdmissionExpression& expression) {
    ExpressionInput input = InputFor(bound);
    const cel::Value value = input.Evaluate(expression);
    if (value.is_error()) return BadRequest(std::string(value.text()));
    std::optional<Json> json = cel::ToJson(value, budget_);
    if (!json || MeasureJson(*json).depth > kMaxJsonDepth)
      return BadRequest("the expression's result cannot be converted to JSON");
    return *std::move(json);
  }

  Result<Done> Mutate(const BoundPolicy& bound, const AdmissionPolicy::Change& change) {
    KUBE_ASSIGN_OR_RETURN(const Json value, EvaluateToJson(bound, change.expression));
    Json object = objects_.object;
    if (change.is_patch) {
      KUBE_ASSIGN_OR_RETURN(object, ApplyPatch(PatchType::kJson, object, value, nullptr));
    } else {
      if (!value.is_object()) return BadRequest("the expression did not evaluate to an Object");
      ownership::Merge(object, value, TypeIn(context_.info, matched_).definition);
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
  cel::Budget budget_{0};
};

}  // namespace

Result<Done> RunMutatingPolicies(const PolicySet::List& policies, AdmissionRequest& request) {
  if (request.object.is_null()) return Done{};
  PolicyReview review(request);
  for (const BoundPolicy& bound : policies) KUBE_RETURN_IF_ERROR(review.Change(bound));
  return Done{};
}

Result<Done> RunValidatingPolicies(const PolicySet::List& policies, AdmissionRequest& request) {
  PolicyReview review(request);
  for (const BoundPolicy& bound : policies) KUBE_RETURN_IF_ERROR(review.Check(bound));
  return Done{};
}

}  // namespace pintle::server::kube
