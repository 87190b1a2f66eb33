#include "server/kube/admission/policy/policy_review.h"

#include <algorithm>
#include <utility>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/policy/policy_mutation.h"
#include "server/kube/admission/webhook/admission_review.h"
#include "server/kube/meta/needs.h"
#include "server/kube/request/object_body.h"
#include "server/kube/request/registry.h"
#include "server/kube/selection/selected_objects.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxPolicyMessageBytes = 5 << 10;
constexpr size_t kMostNoteBytes = 10 << 10;
constexpr size_t kMaxDenialCauses = 100;
constexpr size_t kMaxAuditedFailures = 50;  // as upstream since 1.37

std::string OnOneLine(std::string_view text) {
  std::string line(Trim(text));
  std::replace(line.begin(), line.end(), '\n', ' ');
  return line;
}

// The registry leaves out a CRD that no configured key decrypts, and it may define the kind.
void NoteSealedCrds(const StoreView& view, std::string_view group_version) {
  const Resource& crds = *FindResource("apiextensions.k8s.io", "v1", "customresourcedefinitions");
  const std::string suffix = StrCat(".", group_version.substr(0, group_version.find('/')));
  const Result<PairPage> all =
      ReadPairs(view, {.range = CollectionRange(crds, ""), .keys_only = true});
  if (!all.ok()) return;
  for (const StoredPair& pair : all->pairs) {
    if (!pair.key.ends_with(suffix)) continue;
    const Result<StoredPair> crd = ReadPair(view, std::string(pair.key));
    if (crd.ok() && IsSealed(crd->value))
      Needs::Note(UnreadableGuard(pair.key, "it cannot be decrypted"));
  }
}

// A denial does not end the review: later policies still warn and annotate.
class PolicyReview {
 public:
  PolicyReview(AdmissionRequest& request, bool mutates)
      : request_(request), context_(request.context), mutates_(mutates) {}

  Result<Done> Run(const PolicySet::List& policies) {
    // Selectors see the object as it is before any policy has changed it.
    std::vector<std::pair<const BoundPolicy*, MatchedVersion>> matches;
    for (const BoundPolicy& bound : policies) {
      KUBE_ASSIGN_OR_RETURN(const auto matched, bound.policy->matcher.Match(request_));
      if (!matched || !KnowsParamKind(bound)) continue;
      KUBE_ASSIGN_OR_RETURN(const auto bound_here, bound.binding->matcher.Match(request_));
      if (bound_here) matches.emplace_back(&bound, *matched);
    }
    for (const auto& [bound, matched] : matches) KUBE_RETURN_IF_ERROR(Invoke(*bound, matched));
    if (denial_) return *std::move(denial_);
    // Unlike a webhook, an IfNeeded policy runs again after any mutation, even its own or a no-op.
    if (has_mutated_ && !request_.reinvocation.is_second_pass()) request_.reinvocation.NoteChange();
    return Done{};
  }

 private:
  // With each of its parameters that meets the conditions.
  Result<Done> Invoke(const BoundPolicy& bound, const MatchedVersion& matched) {
    if (const Result<Done> shown = ShowVersion(matched); !shown.ok()) {
      Misconfigured(bound, "failed to convert object version: " + shown.error().message);
      return Done{};
    }
    KUBE_RETURN_IF_ERROR(DecodeNamespace(request_));
    KUBE_ASSIGN_OR_RETURN(const std::vector<Json> params, FindParams(bound));
    // Upstream has a cost budget for each parameter and mutation. Here they are pooled, so that one
    // limit on steps bounds the time: a tenant may create any number of parameters.
    const uint64_t cost = cel::kObjectCostLimit * params.size();
    budget_ = cel::Budget(mutates_ ? cost * bound.policy->changes.size() : cost);
    cel::Budget for_notes(cost), for_conditions(cel::kMatchConditionCostLimit * params.size());
    for (size_t i = 0; i < params.size(); ++i) {
      params_ = &params[i];
      if (!MeetsConditions(bound, for_conditions)) continue;
      if (!mutates_) {
        Check(bound);
        if (!bound.policy->notes.empty() && !budget_.exhausted()) TakeNotes(bound, for_notes);
      } else if (request_.reinvocation.ShouldInvoke(bound.binding.get(), i)) {
        KUBE_RETURN_IF_ERROR(Change(bound));
        if (bound.policy->reinvokes) request_.reinvocation.NoteInvoked(bound.binding.get(), i);
      }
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

  // If not, the policy fails whatever its binding selects.
  bool KnowsParamKind(const BoundPolicy& bound) {
    const AdmissionPolicy& policy = *bound.policy;
    if (policy.param_kind.empty() || KindOfParams(policy) != nullptr) return true;
    NoteSealedCrds(request_.view, policy.param_version);
    Misconfigured({bound.policy, nullptr},
                  StrCat("failed to find resource referenced by paramKind: '",
                         Contains(policy.param_version, "/") ? "" : "/", policy.param_version,
                         ", Kind=", policy.param_kind, "'"));
    return false;
  }

  Result<std::vector<Json>> FindParams(const BoundPolicy& bound) {
    const Json& wanted = bound.binding->params;
    if (bound.policy->param_kind.empty() || wanted.is_null()) return std::vector<Json>(1);
    const auto none = [&](std::string_view why) {
      Misconfigured(bound, why);
      return std::vector<Json>();
    };
    const Resource& kind = *KindOfParams(*bound.policy);
    std::string name_space = StringAt(wanted, {"namespace"});
    if (!kind.namespaced && !name_space.empty())
      return none("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
    if (kind.namespaced && name_space.empty()) name_space = StringAt(attributes_, {"namespace"});
    if (kind.namespaced && name_space.empty())
      return none(
          "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");
    std::vector<Json> params;
    if (const std::string name = StringAt(wanted, {"name"}); !name.empty()) {
      KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found,
                            ReadObject(request_.view, kind, {name_space, name}));
      if (found) params.push_back(std::move(found->object));
    } else {
      KUBE_ASSIGN_OR_RETURN(params,
                            ReadSelected(request_.view, kind, name_space, At(wanted, {"selector"}),
                                         context_.indexes, context_.executor));
    }
    Result<Done> outcome = Done{};
    for (Json& each : params) {  // all of them, for one call of the conversion webhook
      Result<Done> converted = request_.conversions.Convert(kind, each, kind.group_version());
      if (!converted.ok()) outcome = std::move(converted);
    }
    if (!outcome.ok()) return none(outcome.error().message);
    if (params.empty() && StringAt(wanted, {"parameterNotFoundAction"}) != "Allow")
      return none("no params found for policy binding with `Deny` parameterNotFoundAction");
    return params;
  }

  ExpressionInput InputFor(const BoundPolicy& bound, cel::Budget& budget) {
    return {request_, objects_, attributes_, *params_, bound.policy->variables, budget};
  }

  bool MeetsConditions(const BoundPolicy& bound, cel::Budget& budget) {
    if (bound.policy->conditions.empty()) return true;
    const cel::Value holds = InputFor(bound, budget).AllHold(bound.policy->conditions);
    if (holds.is_error() && bound.policy->is_required)
      TakeActions(bound, 0, std::string(holds.text()));
    return holds.is_true();
  }

  void Check(const BoundPolicy& bound) {
    ExpressionInput input = InputFor(bound, budget_);
    for (size_t i = 0; i < bound.policy->checks.size(); ++i) {
      const AdmissionPolicy::Check& check = bound.policy->checks[i];
      const cel::Value holds = input.Evaluate(check.expression);
      if (holds.is_error()) {
        if (bound.policy->is_required) TakeActions(bound, i, std::string(holds.text()));
        if (budget_.exhausted()) return;
      } else if (!holds.is_true()) {
        TakeActions(bound, i, MessageOf(check, input), check.reason);
      }
    }
  }

  // The binding's validationActions. A mutating policy has none, and denies.
  void TakeActions(const BoundPolicy& bound, size_t index, const std::string& why,
                   const std::string& reason = "") {
    const PolicyBinding& binding = *bound.binding;
    if (binding.audits) NoteFailure(bound, index, why);
    if (binding.warns)
      request_.warnings.push_back(StrCat("Validation failed for ValidatingAdmissionPolicy '",
                                         bound.policy->name, "' with binding '", binding.name,
                                         "': ", OnOneLine(why)));
    if (binding.denies || mutates_) Deny(bound, why, reason);
  }

  static std::string MessageOf(const AdmissionPolicy::Check& check, ExpressionInput& input) {
    if (!check.message_expression.text.empty()) {
      const cel::Value made = input.Evaluate(check.message_expression);
      const std::string_view text = made.is(cel::Kind::kString) ? Trim(made.text()) : "";
      if (!text.empty() && text.size() <= kMaxPolicyMessageBytes && !Contains(text, "\n"))
        return std::string(text);
    }
    if (!Trim(check.message).empty()) return std::string(Trim(check.message));
    return StrCat("failed expression: ", Trim(check.expression.text));
  }

  // The first denial is the response. Those of mutating policies are all its causes.
  void Deny(const BoundPolicy& bound, std::string_view why, const std::string& reason = "") {
    if (denial_ && (!mutates_ || denial_->details["causes"].size() >= kMaxDenialCauses)) return;
    const char* const quote = mutates_ && bound.binding == nullptr ? "\"" : "'";
    const std::string message = StrCat(
        mutates_ ? "policy " : "ValidatingAdmissionPolicy ", quote, bound.policy->name, quote,
        bound.binding == nullptr ? "" : StrCat(" with binding '", bound.binding->name, "'"),
        " denied request: ", why);
    if (!denial_) {
      denial_ = Forbidden(*context_.info.resource, request_.name(), message);
      denial_->reason = reason.empty() ? "Invalid" : reason;
      if (mutates_) denial_->message = message;
      if (!mutates_ && reason != "Forbidden")
        denial_->code = reason == "RequestEntityTooLarge" ? 413 : 422;
    }
    denial_->details["causes"].push_back(Json::object({{"message", message}}));
  }

  void Misconfigured(const BoundPolicy& bound, std::string_view why) {
    if (!bound.policy->is_required) return;
    Deny(bound,
         StrCat("failed to configure ", bound.binding == nullptr ? "policy: " : "binding: ", why),
         mutates_ ? "Forbidden" : "");
  }

  void NoteFailure(const BoundPolicy& bound, size_t index, const std::string& why) {
    if (context_.audit_notes == nullptr || ++audited_failures_ > kMaxAuditedFailures) return;
    std::string& note =
        (*context_.audit_notes)["validation.policy.admission.k8s.io/validation_failure"];
    // In upstream's order of keys, for those who match the text.
    std::string text =
        StrCat(note.empty() ? "[" : note.substr(0, note.size() - 1) + ",",
               "{\"message\":", Dump(why.substr(0, kMaxPolicyMessageBytes)),
               ",\"policy\":", Dump(bound.policy->name), ",\"binding\":", Dump(bound.binding->name),
               ",\"expressionIndex\":", index,
               ",\"validationActions\":", Dump(bound.binding->actions), "}]");
    if (text.size() <= kMostNoteBytes) note = std::move(text);  // the log would cut longer JSON
  }

  // An annotation lists the distinct values of all bindings and parameters.
  void TakeNotes(const BoundPolicy& bound, cel::Budget& budget) {
    ExpressionInput input = InputFor(bound, budget);
    for (const AdmissionPolicy::Note& each : bound.policy->notes) {
      const cel::Value value = input.Evaluate(each.value);
      if (value.is_error() && bound.policy->is_required) Deny(bound, value.text());
      if (!value.is(cel::Kind::kString) || context_.audit_notes == nullptr) continue;
      const std::string_view text = Trim(value.text()).substr(0, kMostNoteBytes);
      if (text.empty()) continue;
      std::string& note = (*context_.audit_notes)[StrCat(bound.policy->name, "/", each.key)];
      if (note.size() < kMostNoteBytes &&
          !Contains(StrCat(", ", note, ", "), StrCat(", ", text, ", ")))
        StrAppend(&note, note.empty() ? "" : ", ", text);
    }
  }

  Result<Done> Change(const BoundPolicy& bound) {
    for (const AdmissionPolicy::Change& change : bound.policy->changes) {
      Result<Done> changed = Mutate(bound, change);
      has_mutated_ = has_mutated_ || changed.ok();
      if (!changed.ok() && changed.error().code >= 500) return changed;
      if (!changed.ok() && bound.policy->is_required) Deny(bound, changed.error().message);
    }
    return Done{};
  }

  Result<Done> Mutate(const BoundPolicy& bound, const AdmissionPolicy::Change& change) {
    ExpressionInput input = InputFor(bound, budget_);
    const auto mutate = change.is_patch ? WithPolicyPatch : WithApplyConfiguration;
    KUBE_ASSIGN_OR_RETURN(Json object, mutate(objects_.object, TypeIn(context_.info, matched_),
                                              input.Evaluate(change.expression), budget_));
    if (object == objects_.object) return Done{};
    KUBE_RETURN_IF_ERROR(AcceptMutation(request_, matched_, std::move(object)));
    KUBE_ASSIGN_OR_RETURN(objects_, ObjectsIn(request_, matched_));
    return Done{};
  }

  AdmissionRequest& request_;
  const PlanContext& context_;
  const bool mutates_;
  bool has_mutated_ = false;
  size_t audited_failures_ = 0;
  std::optional<StatusError> denial_;
  MatchedVersion matched_;  // of the next two
  VersionedObjects objects_;
  Json attributes_;               // the variable `request`
  const Json* params_ = nullptr;  // the present ones
  cel::Budget budget_{0};
};

}  // namespace

Result<Done> RunMutatingPolicies(const PolicySet::List& policies, AdmissionRequest& request) {
  if (request.object.is_null()) return Done{};
  return PolicyReview(request, /*mutates=*/true).Run(policies);
}

Result<Done> RunValidatingPolicies(const PolicySet::List& policies, AdmissionRequest& request) {
  return PolicyReview(request, /*mutates=*/false).Run(policies);
}

}  // namespace pintle::server::kube
