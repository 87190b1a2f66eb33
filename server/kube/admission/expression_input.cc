#include "server/kube/admission/expression_input.h"

#include <memory>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/document/selectors.h"

namespace pintle::server::kube {
namespace {

UserPtr AccountUser(const std::string& name_space, const std::string& name) {
  return std::make_shared<const User>(
      User{.name = StrCat("system:serviceaccount:", name_space, ":", name),
           .groups = {"system:serviceaccounts", "system:serviceaccounts:" + name_space}});
}

cel::AccessDecision DecideFor(const PlanContext& context, const cel::AccessQuestion& question) {
  if (context.authorizer == nullptr) return {.allowed = true};
  Attributes wanted{.user = question.account_name.empty()
                                ? context.info.user
                                : AccountUser(question.account_namespace, question.account_name),
                    .verb = question.verb,
                    .group = question.group,
                    .version = "*",
                    .resource = question.resource,
                    .subresource = question.subresource,
                    .name_space = question.name_space,
                    .name = question.name,
                    .path = question.path,
                    .selectors = SelectorsOf(question.field_selector, question.label_selector),
                    .asked_by = context.info.user};
  if (!question.field_selector.empty() && question.resource == "pods") {
    const absl::StatusOr<FieldSelector> selector =
        FieldSelector::Parse(FindResource("", "v1", "pods")->field_labels, question.field_selector);
    if (selector.ok()) wanted.node = selector->RequiredValue("spec.nodeName");
  }
  Decision decision = context.authorizer->Authorize(wanted);
  return {decision.allowed, std::move(decision.reason)};
}

}  // namespace

ExpressionInput::ExpressionInput(const AdmissionRequest& request, const VersionedObjects& objects,
                                 const Json& attributes, const Json& params,
                                 const PolicyVariables& variables, cel::Budget& budget)
    : decide_([&context = request.context](const cel::AccessQuestion& question) {
        return DecideFor(context, question);
      }),
      variables_(variables),
      budget_(budget) {
  const RequestInfo& info = request.context.info;
  for (const Json* json :
       {&objects.object, &objects.old, &attributes, &request.namespace_object, &params})
    values_.push_back(cel::Value::OfJson(*json, nullptr));
  values_.push_back(cel::AuthorizerValue(decide_));
  values_.push_back(
      cel::ResourceCheckValue(decide_, {.group = info.resource->group,
                                        .resource = info.resource->plural,
                                        .subresource = std::string(info.subresource_name()),
                                        .name_space = info.name_space,
                                        .name = request.name()}));
  values_.push_back(cel::Value::OfLazyFields(*this));
}

cel::Value ExpressionInput::Evaluate(const AdmissionExpression& expression) {
  if (!expression.program.ok())
    return cel::Value::Error(
        StrCat("compilation error: ", std::string(expression.program.status().message())));
  cel::Value value = (*expression.program)->Evaluate(values_, budget_);
  if (!value.is_error() || budget_.exhausted()) return value;
  return cel::Value::Error(
      StrCat("expression '", Trim(expression.text), "' resulted in error: ", value.text()));
}

cel::Value ExpressionInput::AllHold(const std::vector<AdmissionExpression>& conditions) {
  cel::Value outcome = cel::Value::Bool(true);
  for (const AdmissionExpression& condition : conditions) {
    cel::Value holds = Evaluate(condition);
    if (holds.is_true()) continue;
    if (holds.is(cel::Kind::kBool)) return holds;
    outcome = holds.is_error() ? std::move(holds)
                               : cel::Value::Error("a match condition must evaluate to bool");
  }
  return outcome;
}

// Each is evaluated once, when it is first used.
std::optional<cel::Value> ExpressionInput::Find(std::string_view name) {
  const auto variable = variables_.find(name);
  if (variable == variables_.end()) return std::nullopt;
  if (const auto known = evaluated_.find(name); known != evaluated_.end()) return known->second;
  const uint64_t mark = budget_.allocation_mark();
  cel::Value value = Evaluate(variable->second);
  budget_.Retain(mark);
  return evaluated_[variable->first] = std::move(value);
}

}  // namespace pintle::server::kube
