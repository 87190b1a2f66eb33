#include "server/kube/admission/expression_input.h"

#include <memory>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/authorization/authorizer.h"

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
  Decision decision = context.authorizer->Authorize(wanted);
  return {decision.allowed, std::move(decision.reason),
          decision.has_failed ? "an authorization webhook did not respond" : ""};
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
                                        .name_space = StringAt(attributes, {"namespace"}),
                                        .name = StringAt(attributes, {"name"})}));
  values_.push_back(cel::Value::OfLazyFields(*this));
}

cel::Value ExpressionInput::Evaluate(const AdmissionExpression& expression) {
  if (!expression.program.ok())
    return cel::Value::Error(
        StrCat("compilation error: ", std::string(expression.program.status().message())));
  cel::Value value = (*expression.program)->Evaluate(values_, budget_);
  if (!value.is_error() || budget_.exhausted()) return value;
  return cel::Value::Error(
      StrCat("expression '", expression.text, "' resulted in error: ", value.text()));
}

cel::Value ExpressionInput::AllHold(const std::vector<AdmissionExpression>& conditions) {
  std::vector<std::string> errors;
  for (const AdmissionExpression& condition : conditions) {
    cel::Value holds = Evaluate(condition);
    if (holds.is_true()) continue;
    if (holds.is(cel::Kind::kBool)) return holds;
    if (holds.is_error() && budget_.exhausted()) return holds;
    errors.emplace_back(holds.is_error() ? holds.text()
                                         : "a match condition must evaluate to bool");
  }
  if (errors.empty()) return cel::Value::Bool(true);
  return cel::Value::Error(errors.size() == 1 ? errors[0] : StrCat("[", Join(errors, ", "), "]"));
}

// Each is evaluated once, when it is first used.
std::optional<cel::Value> ExpressionInput::Find(std::string_view name) {
  const auto variable = variables_.find(name);
  if (variable == variables_.end()) return std::nullopt;
  if (const auto known = evaluated_.find(name); known != evaluated_.end()) return known->second;
  const uint64_t mark = budget_.allocation_mark();
  const auto& program = variable->second.program;
  cel::Value value =
      program.ok() ? (*program)->Evaluate(values_, budget_) : Evaluate(variable->second);
  if (value.is_error())
    value = cel::Value::Error(
        StrCat("composited variable ", Quoted(name), " fails to evaluate: ", value.text()));
  budget_.Retain(mark);
  return evaluated_[variable->first] = std::move(value);
}

}  // namespace pintle::server::kube
