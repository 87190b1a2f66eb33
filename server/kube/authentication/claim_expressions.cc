#include "server/kube/authentication/claim_expressions.h"

#include <optional>
#include <tuple>

#include "base/status_macros.h"
#include "object/path.h"
#include "object/text.h"
#include "server/kube/cel/json_values.h"

namespace pintle::server::kube {
namespace {

cel::Environment ClaimsEnvironment() {
  return {.variables = {{"claims", cel::MapOf(cel::TypeOf(cel::Kind::kString),
                                              cel::TypeOf(cel::Kind::kDyn))}}};
}

cel::Environment UserEnvironment() {
  const cel::TypePtr& text = cel::TypeOf(cel::Kind::kString);
  return {.variables = {{"user", cel::ObjectOf("kubernetes.UserInfo",
                                               {{"username", text},
                                                {"uid", text},
                                                {"groups", cel::ListOf(text)},
                                                {"extra", cel::MapOf(text, cel::ListOf(text))}})}}};
}

// Null for an empty text.
absl::StatusOr<cel::ProgramPtr> CompileClaimExpression(const std::string& text,
                                                       const cel::Environment& environment) {
  if (text.empty()) return cel::ProgramPtr();
  cel::CompileBudget budget;
  absl::StatusOr<cel::ProgramPtr> program = cel::Program::Compile(text, environment, budget);
  if (program.ok()) return program;
  return absl::InvalidArgumentError(
      StrCat(Quoted(text), ": compilation failed: ", std::string(program.status().message())));
}

// nullopt: it failed.
std::optional<Json> EvaluateOn(const cel::Program& program, const Json& variable) {
  cel::Budget budget(cel::kObjectCostLimit);
  const cel::Value values[] = {cel::Value::OfJson(variable, nullptr)};
  const cel::Value value = program.Evaluate(values, budget);
  return value.is_error() ? std::nullopt : cel::ToJson(value, budget);
}

bool AllRulesHold(const std::vector<cel::ProgramPtr>& rules, const Json& variable) {
  for (const cel::ProgramPtr& rule : rules) {
    const std::optional<Json> holds = EvaluateOn(*rule, variable);
    if (!holds || *holds != true) return false;
  }
  return true;
}

bool MapText(const cel::ProgramPtr& program, const Json& claims, std::string& text) {
  if (program == nullptr) return true;
  const std::optional<Json> value = EvaluateOn(*program, claims);
  if (!value || !value->is_string()) return false;
  text = value->get<std::string>();
  return true;
}

// A string, a list of strings, or null. Empty strings are left out.
bool MapTexts(const cel::ProgramPtr& program, const Json& claims, std::vector<std::string>& texts) {
  if (program == nullptr) return true;
  const std::optional<Json> value = EvaluateOn(*program, claims);
  if (!value || value->is_object()) return false;
  for (const Json& each : *value) {
    if (!each.is_string() && !each.is_null()) return false;
    if (each.is_string() && each != "") texts.push_back(each.get<std::string>());
  }
  return true;
}

}  // namespace

absl::StatusOr<std::shared_ptr<const ClaimExpressions>> ClaimExpressions::Compile(
    const Json& issuer) {
  auto made = std::make_shared<ClaimExpressions>();
  const cel::Environment of_claims = ClaimsEnvironment();
  for (const auto& [list, environment, rules] :
       {std::tuple("claimValidationRules", of_claims, &made->claim_rules_),
        std::tuple("userValidationRules", UserEnvironment(), &made->user_rules_)}) {
    for (const Json& rule : At(issuer, {list})) {
      PINTLE_ASSIGN_OR_RETURN(cel::ProgramPtr program,
                              CompileClaimExpression(StringAt(rule, {"expression"}), environment));
      if (program != nullptr) rules->push_back(std::move(program));
    }
  }
  const Json& mappings = At(issuer, {"claimMappings"});
  for (const auto& [name, program] :
       {std::pair("username", &made->username_), std::pair("uid", &made->uid_),
        std::pair("groups", &made->groups_)}) {
    PINTLE_ASSIGN_OR_RETURN(
        *program, CompileClaimExpression(StringAt(mappings, {name, "expression"}), of_claims));
  }
  for (const Json& extra : At(mappings, {"extra"})) {
    PINTLE_ASSIGN_OR_RETURN(
        cel::ProgramPtr program,
        CompileClaimExpression(StringAt(extra, {"valueExpression"}), of_claims));
    made->extra_.emplace_back(StringAt(extra, {"key"}), std::move(program));
  }
  return made;
}

bool ClaimExpressions::Apply(const Json& claims, User& user) const {
  if (!AllRulesHold(claim_rules_, claims) || !MapText(username_, claims, user.name) ||
      !MapText(uid_, claims, user.uid) || !MapTexts(groups_, claims, user.groups))
    return false;
  for (const auto& [key, program] : extra_) {
    std::vector<std::string> values;
    if (!MapTexts(program, claims, values)) return false;
    if (!values.empty()) user.extra[key] = std::move(values);
  }
  return user_rules_.empty() || AllRulesHold(user_rules_, {{"username", user.name},
                                                           {"uid", user.uid},
                                                           {"groups", user.groups},
                                                           {"extra", user.extra}});
}

}  // namespace pintle::server::kube
