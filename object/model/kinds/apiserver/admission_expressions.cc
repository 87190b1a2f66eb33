#include "object/model/kinds/apiserver/admission_expressions.h"

#include <utility>

#include "object/model/cel/library/authorizer.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"

namespace pintle::model {
namespace {

cel::TypePtr AdmissionRequestType() {
  const cel::TypePtr &text = cel::TypeOf(cel::Kind::kString), texts = cel::ListOf(text);
  const cel::TypePtr kind = cel::ObjectOf("kubernetes.GroupVersionKind",
                                          {{"group", text}, {"version", text}, {"kind", text}});
  const cel::TypePtr resource = cel::ObjectOf(
      "kubernetes.GroupVersionResource", {{"group", text}, {"version", text}, {"resource", text}});
  const cel::TypePtr user = cel::ObjectOf(
      "kubernetes.UserInfo",
      {{"username", text}, {"uid", text}, {"groups", texts}, {"extra", cel::MapOf(text, texts)}});
  return cel::ObjectOf("kubernetes.AdmissionRequest", {{"kind", kind},
                                                       {"requestKind", kind},
                                                       {"resource", resource},
                                                       {"requestResource", resource},
                                                       {"subResource", text},
                                                       {"requestSubResource", text},
                                                       {"name", text},
                                                       {"namespace", text},
                                                       {"operation", text},
                                                       {"userInfo", user},
                                                       {"dryRun", cel::TypeOf(cel::Kind::kBool)},
                                                       {"options", cel::TypeOf(cel::Kind::kDyn)}});
}

cel::TypePtr NamespaceObjectType() {
  const cel::TypePtr &text = cel::TypeOf(cel::Kind::kString),
                     &number = cel::TypeOf(cel::Kind::kInt);
  const cel::TypePtr &time = cel::TypeOf(cel::Kind::kTimestamp), texts = cel::ListOf(text),
                     labels = cel::MapOf(text, text);
  const cel::TypePtr metadata =
      cel::ObjectOf("kubernetes.NamespaceMetadata", {{"name", text},
                                                     {"generateName", text},
                                                     {"namespace", text},
                                                     {"UID", text},
                                                     {"resourceVersion", text},
                                                     {"labels", labels},
                                                     {"annotations", labels},
                                                     {"finalizers", texts},
                                                     {"creationTimestamp", time},
                                                     {"deletionTimestamp", time},
                                                     {"deletionGracePeriodSeconds", number},
                                                     {"generation", number}});
  const cel::TypePtr condition =
      cel::ObjectOf("kubernetes.NamespaceCondition", {{"type", text},
                                                      {"status", text},
                                                      {"reason", text},
                                                      {"message", text},
                                                      {"lastTransitionTime", time}});
  return cel::ObjectOf(
      "kubernetes.Namespace",
      {{"metadata", metadata},
       {"spec", cel::ObjectOf("kubernetes.NamespaceSpec", {{"finalizers", texts}})},
       {"status", cel::ObjectOf("kubernetes.NamespaceStatus",
                                {{"phase", text}, {"conditions", cel::ListOf(condition)}})}});
}

// What it should have been; null: its type is right.
const char* ExpectedResult(const cel::Program& program, ExpressionUse use, bool is_stored) {
  using enum cel::Kind;
  const auto is = [&](const char* type) { return is_stored || ToString(*program.type()) == type; };
  switch (use) {
    case ExpressionUse::kVariable:
      return nullptr;
    case ExpressionUse::kMessage:
      return program.Yields({kString}) ? nullptr : "string";
    case ExpressionUse::kAuditValue:
      return program.Yields({kString, kNull}) ? nullptr : "one of [string null_type]";
    case ExpressionUse::kApplyConfiguration:
      return program.Yields({kObject}) && is("Object") ? nullptr : "Object";
    case ExpressionUse::kJsonPatch:
      return program.Yields({kList}) && is("list(JSONPatch)") ? nullptr : "list(JSONPatch)";
    default:
      return program.Yields({kBool}) ? nullptr : "bool";
  }
}

// A variable keeps scalars, lists and maps of its type.
cel::TypePtr DeclaredType(const cel::TypePtr& type) {
  if (type->kind == cel::Kind::kList) return cel::ListOf(DeclaredType(type->parameters[0]));
  if (type->kind == cel::Kind::kMap)
    return cel::MapOf(DeclaredType(type->parameters[0]), DeclaredType(type->parameters[1]));
  return type->kind < cel::Kind::kList ? type : cel::TypeOf(cel::Kind::kDyn);
}

}  // namespace

AdmissionCompiler::AdmissionCompiler(const Json& policy, bool is_stored)
    : has_params_(policy.contains("paramKind")),
      mutates_(policy.contains("mutations")),
      is_stored_(is_stored),
      variables_(std::make_shared<cel::Type>(
          cel::Type{.kind = cel::Kind::kObject, .name = "kubernetes.variables"})) {}

AdmissionExpression AdmissionCompiler::Compile(std::string text, ExpressionUse use) {
  static const cel::TypePtr& request = *new cel::TypePtr(AdmissionRequestType());
  static const cel::TypePtr& name_space = *new cel::TypePtr(NamespaceObjectType());
  const cel::TypePtr& dyn = cel::TypeOf(cel::Kind::kDyn);
  // A variable that this expression may not use keeps its place, under a name that nobody can
  // write.
  const auto named = [](bool is_visible, const char* name) { return is_visible ? name : "-"; };
  const bool authorizes = use != ExpressionUse::kMessage;
  const cel::Environment environment{
      .variables = {{"object", dyn},
                    {"oldObject", dyn},
                    {"request", request},
                    {"namespaceObject", name_space},
                    {named(has_params_, "params"), dyn},
                    {named(authorizes, "authorizer"), cel::AuthorizerType()},
                    {named(authorizes, "authorizer.requestResource"), cel::ResourceCheckType()},
                    {named(use != ExpressionUse::kCondition || is_stored_, "variables"),
                     variables_}},
      // Release 1.1.0 also allowed them in variables and conditions.
      .has_patch_types = use == ExpressionUse::kApplyConfiguration ||
                         use == ExpressionUse::kJsonPatch || (mutates_ && is_stored_),
      .is_stored = is_stored_};
  absl::StatusOr<cel::ProgramPtr> program = cel::Program::Compile(text, environment, budget_);
  if (!program.ok()) {
    program = absl::InvalidArgumentError(
        StrCat("compilation failed: ", std::string(program.status().message())));
  } else if (const char* expected = ExpectedResult(**program, use, is_stored_)) {
    program = absl::InvalidArgumentError(
        StrCat("must evaluate to ", expected, " but got ", ToString(*(*program)->type())));
  }
  return {std::move(text), std::move(program)};
}

AdmissionExpression AdmissionCompiler::AddVariable(const std::string& name, std::string text) {
  AdmissionExpression variable = Compile(std::move(text), ExpressionUse::kVariable);
  variables_->fields[name] = variable.program.ok() ? DeclaredType((*variable.program)->type())
                                                   : cel::TypeOf(cel::Kind::kDyn);
  return variable;
}

void ValidateCompiled(const AdmissionExpression& expression, const std::string& field,
                      FieldErrors& errors) {
  if (!expression.program.ok() && !Trim(expression.text).empty())
    AddInvalid(errors, field, expression.text, std::string(expression.program.status().message()));
}

}  // namespace pintle::model
