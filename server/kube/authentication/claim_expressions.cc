#include "server/kube/authentication/claim_expressions.h"

#include <algorithm>
#include <optional>
#include <span>
#include <tuple>

#include "base/status_macros.h"
#include "object/model/cel/json_values.h"
#include "object/model/cel/parser.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

using ClaimExpression = ClaimExpressions::Expression;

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

absl::StatusOr<ClaimExpression> CompileClaimExpression(const Json& entry, std::string_view field,
                                                       const cel::Environment& environment) {
  const std::string text = StringAt(entry, {field});
  if (text.empty()) return ClaimExpression{};
  cel::CompileBudget budget;
  absl::StatusOr<cel::ProgramPtr> program = cel::Program::Compile(text, environment, budget);
  if (program.ok()) return ClaimExpression{*std::move(program), text, StringAt(entry, {"message"})};
  return absl::InvalidArgumentError(
      StrCat(Quoted(text), ": compilation failed: ", std::string(program.status().message())));
}

void MakeNumbersDoubles(Json& value) {
  if (value.is_number()) value = value.get<double>();
  if (!value.is_structured()) return;
  for (Json& each : value) MakeNumbersDoubles(each);
}

// The variable of some expressions. Its numbers are doubles, as upstream has them.
class ClaimVariable {
 public:
  explicit ClaimVariable(Json value) : value_(std::move(value)) { MakeNumbersDoubles(value_); }

  absl::StatusOr<Json> Evaluate(const ClaimExpression& expression) const {
    cel::Budget budget(cel::kObjectCostLimit);
    const cel::Value values[] = {cel::Value::OfJson(value_, &cel::DynWithEscapedKeys())};
    const cel::Value value = expression.program->Evaluate(values, budget);
    std::optional<Json> json = value.is_error() ? std::nullopt : cel::ToJson(value, budget);
    if (json) return *std::move(json);
    return absl::InvalidArgumentError(
        StrCat("expression '", expression.text,
               "' resulted in error: ", value.is_error() ? value.text() : "no JSON value"));
  }

 private:
  Json value_;
};

absl::Status WrongResultType(const ClaimExpression& expression, std::string_view wanted) {
  return absl::InvalidArgumentError(
      StrCat("expression '", expression.text, "' must return ", wanted));
}

absl::Status CheckClaimRules(const std::vector<ClaimExpression>& rules,
                             const ClaimVariable& variable) {
  for (const ClaimExpression& rule : rules) {
    PINTLE_ASSIGN_OR_RETURN(const Json holds, variable.Evaluate(rule));
    if (holds != true)
      return absl::InvalidArgumentError(
          StrCat("validation expression '", rule.text, "' failed: ", rule.message));
  }
  return absl::OkStatus();
}

absl::Status MapText(const ClaimExpression& expression, const ClaimVariable& claims,
                     std::string& text) {
  if (expression.program == nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const Json value, claims.Evaluate(expression));
  if (!value.is_string()) return WrongResultType(expression, "a string");
  text = value.get<std::string>();
  return absl::OkStatus();
}

// A string, a list of strings, or null. Empty strings are left out.
absl::Status MapTexts(const ClaimExpression& expression, const ClaimVariable& claims,
                      std::vector<std::string>& texts) {
  if (expression.program == nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const Json value, claims.Evaluate(expression));
  const auto is_text = [](const Json& each) { return each.is_string(); };
  if (value.is_object() || !std::all_of(value.begin(), value.end(), is_text))
    return WrongResultType(expression, "a string or a list of strings");
  for (const Json& each : value) {
    if (each.is_string() && each != "") texts.push_back(each.get<std::string>());
  }
  return absl::OkStatus();
}

bool NodeSelectsClaim(const cel::Node& node, std::string_view name) {
  using enum cel::Op;
  if ((node.op == kSelect || node.op == kOptionalSelect || node.op == kHas) && node.name == name &&
      cel::QualifiedName(node.children[0]) == "claims")
    return true;
  return std::ranges::any_of(
      node.children, [name](const cel::Node& child) { return NodeSelectsClaim(child, name); });
}

}  // namespace

bool SelectsClaim(std::string_view expression, std::string_view name) {
  std::vector<cel::Token> tokens;
  cel::Node root;
  return !cel::Tokenize(expression, tokens) && !cel::Parse(tokens, root) &&
         NodeSelectsClaim(root, name);
}

absl::StatusOr<std::shared_ptr<const ClaimExpressions>> ClaimExpressions::Compile(
    const Json& issuer) {
  auto made = std::make_shared<ClaimExpressions>();
  const cel::Environment of_claims = ClaimsEnvironment();
  for (const auto& [list, environment, rules] :
       {std::tuple("claimValidationRules", of_claims, &made->claim_rules_),
        std::tuple("userValidationRules", UserEnvironment(), &made->user_rules_)}) {
    for (const Json& entry : At(issuer, {list})) {
      PINTLE_ASSIGN_OR_RETURN(Expression rule,
                              CompileClaimExpression(entry, "expression", environment));
      if (rule.program == nullptr) continue;
      if (!rule.program->Yields({cel::Kind::kBool}))
        return absl::InvalidArgumentError(Quoted(rule.text) + " must evaluate to bool");
      rules->push_back(std::move(rule));
    }
  }
  const Json& mappings = At(issuer, {"claimMappings"});
  for (const auto& [name, mapping] :
       {std::pair("username", &made->username_), std::pair("uid", &made->uid_),
        std::pair("groups", &made->groups_)}) {
    PINTLE_ASSIGN_OR_RETURN(*mapping,
                            CompileClaimExpression(At(mappings, {name}), "expression", of_claims));
  }
  for (const Json& extra : At(mappings, {"extra"})) {
    PINTLE_ASSIGN_OR_RETURN(Expression value,
                            CompileClaimExpression(extra, "valueExpression", of_claims));
    made->extra_.emplace_back(StringAt(extra, {"key"}), std::move(value));
  }
  return made;
}

absl::Status ClaimExpressions::Apply(const Json& claims, User& user) const {
  const ClaimVariable of_claims(claims);
  PINTLE_RETURN_IF_ERROR(CheckClaimRules(claim_rules_, of_claims));
  PINTLE_RETURN_IF_ERROR(MapText(username_, of_claims, user.name));
  PINTLE_RETURN_IF_ERROR(MapText(uid_, of_claims, user.uid));
  PINTLE_RETURN_IF_ERROR(MapTexts(groups_, of_claims, user.groups));
  for (const auto& [key, expression] : extra_) {
    std::vector<std::string> values;
    PINTLE_RETURN_IF_ERROR(MapTexts(expression, of_claims, values));
    if (!values.empty()) user.extra[key] = std::move(values);
  }
  if (user_rules_.empty()) return absl::OkStatus();
  const Json info = {
      {"username", user.name}, {"uid", user.uid}, {"groups", user.groups}, {"extra", user.extra}};
  return CheckClaimRules(user_rules_, ClaimVariable(info));
}

}  // namespace pintle::server::kube
