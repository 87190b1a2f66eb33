// ValidatingAdmissionPolicy, MutatingAdmissionPolicy and their bindings (see admission/policy).
#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/admission_rules.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void SetPolicyDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  if (spec.contains("matchConstraints")) SetMatchDefaults(spec["matchConstraints"]);
}

void ValidateParamKind(const Json& kind, const std::string& field, FieldErrors& errors) {
  if (kind.is_null()) return;
  const std::string version = StringAt(kind, {"apiVersion"});
  if (version.empty()) {
    AddRequired(errors, field + ".apiVersion");
  } else if (std::count(version.begin(), version.end(), '/') > 1) {
    AddInvalid(errors, field + ".apiVersion", version,
               "unexpected GroupVersion string: " + version);
  } else {
    const size_t slash = version.find('/');
    const std::string group = slash == std::string::npos ? "" : version.substr(0, slash),
                      name = version.substr(slash + 1);
    if (!group.empty())
      AddComplaints(errors, field + ".apiVersion", group, CheckDns1123Subdomain(group));
    AddComplaints(errors, field + ".apiVersion", name, CheckDns1035Label(name));
  }
  const std::string name = StringAt(kind, {"kind"});
  if (name.empty()) return AddRequired(errors, field + ".kind");
  const Complaints complaints = CheckDns1035Label(absl::AsciiStrToLower(name));
  if (complaints.empty()) return;
  AddInvalid(errors, field + ".kind", name,
             "may have mixed case, but should otherwise match: " + absl::StrJoin(complaints, ","));
}

bool IsIdentifier(const std::string& name) {
  return !absl::ascii_isdigit(name[0]) && !cel::IsReservedWord(name) &&
         std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
}

// What policies of both kinds have.
void ValidatePolicy(const Json& spec, AdmissionCompiler& compiler, FieldErrors& errors) {
  ValidateParamKind(At(spec, {"paramKind"}), "spec.paramKind", errors);
  const Json& constraints = At(spec, {"matchConstraints"});
  if (!constraints.is_null()) {
    ValidateMatchResources(constraints, "spec.matchConstraints", errors);
    if (At(constraints, {"resourceRules"}).empty()) {
      AddRequired(errors, "spec.matchConstraints.resourceRules");
    }
  }
  ValidateMatchConditions(At(spec, {"matchConditions"}), compiler, "spec.matchConditions", errors);
  const Json& variables = At(spec, {"variables"});
  for (size_t i = 0; i < variables.size(); ++i) {
    const std::string at = Indexed("spec.variables", i);
    const std::string name = StringAt(variables[i], {"name"});
    if (IsBlank(name)) AddRequired(errors, at + ".name", "name is not specified");
    if (!IsBlank(name) && !IsIdentifier(name))
      AddInvalid(errors, at + ".name", name, "must be a valid CEL identifier");
    const std::string expression = StringAt(variables[i], {"expression"});
    if (IsBlank(expression)) {
      AddRequired(errors, at + ".expression", "expression is not specified");
    }
    ValidateCompiled(compiler.AddVariable(name, expression), at + ".expression", errors);
  }
}

void ValidateCheck(const Json& check, AdmissionCompiler& compiler, const std::string& field,
                   FieldErrors& errors) {
  if (IsBlank(StringAt(check, {"expression"}))) {
    AddRequired(errors, field + ".expression", "expression is not specified");
  }
  ValidateCompiled(compiler.Compile(StringAt(check, {"expression"}), ExpressionUse::kValidation),
                   field + ".expression", errors);
  const std::string expression = StringAt(check, {"messageExpression"});
  ValidateCompiled(compiler.Compile(expression, ExpressionUse::kMessage),
                   field + ".messageExpression", errors);
  if (!expression.empty() && IsBlank(expression)) {
    AddInvalid(errors, field + ".messageExpression", expression, "must be non-empty if specified");
  }
  const std::string message = StringAt(check, {"message"});
  if (!message.empty() && IsBlank(message)) {
    AddInvalid(errors, field + ".message", message, "must be non-empty if specified");
  } else if (Trim(message).find_first_of("\r\n") != std::string::npos) {
    AddInvalid(errors, field + ".message", message, "must not contain line breaks");
  }
}

void ValidateAuditAnnotations(const Json& notes, AdmissionCompiler& compiler,
                              const std::string& policy, FieldErrors& errors) {
  constexpr size_t kMostNotes = 20;
  constexpr size_t kMostBytes = 5 * 1024;
  if (notes.size() > kMostNotes) {
    AddInvalid(errors, "spec.auditAnnotations", notes,
               "must not have more than 20 auditAnnotations");
  }
  for (size_t i = 0; i < notes.size(); ++i) {
    const std::string at = Indexed("spec.auditAnnotations", i);
    const std::string key = StringAt(notes[i], {"key"});
    const std::string full_key = policy + "/" + key;
    AddComplaints(errors, at + ".key", full_key, CheckQualifiedName(full_key));
    const std::string value = StringAt(notes[i], {"valueExpression"});
    if (IsBlank(value)) {
      AddRequired(errors, at + ".valueExpression", "valueExpression is not specified");
    } else if (Trim(value).size() > kMostBytes) {
      AddRequired(errors, at + ".valueExpression", "must not exceed 5120 bytes in length");
    } else {
      ValidateCompiled(compiler.Compile(value, ExpressionUse::kAuditValue), at + ".valueExpression",
                       errors);
    }
  }
}

void ValidateValidatingPolicy(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  AdmissionCompiler compiler(spec, /*is_stored=*/false);
  ValidatePolicy(spec, compiler, errors);
  const Json& checks = At(spec, {"validations"});
  const Json& notes = At(spec, {"auditAnnotations"});
  if (checks.empty() && notes.empty()) {
    for (const char* field : {"spec.validations", "spec.auditAnnotations"}) {
      AddRequired(errors, field, "validations or auditAnnotations must contain at least one item");
    }
  }
  for (size_t i = 0; i < checks.size(); ++i) {
    ValidateCheck(checks[i], compiler, Indexed("spec.validations", i), errors);
  }
  ValidateAuditAnnotations(notes, compiler, StringAt(object, {"metadata", "name"}), errors);
}

void ValidateMutation(const Json& mutation, AdmissionCompiler& compiler, const std::string& field,
                      FieldErrors& errors) {
  const std::string type = StringAt(mutation, {"patchType"});
  if (type != "ApplyConfiguration" && type != "JSONPatch") return;
  const bool is_patch = type == "JSONPatch";
  const char* const part = is_patch ? "jsonPatch" : "applyConfiguration";
  const char* const other = is_patch ? "applyConfiguration" : "jsonPatch";
  if (At(mutation, {part}).is_null()) {
    AddRequired(errors, field + "." + part, "must be specified when patchType is " + type);
  } else if (IsBlank(StringAt(mutation, {part, "expression"}))) {
    AddRequired(errors, field + "." + part + ".expression");
  }
  ValidateCompiled(
      compiler.Compile(StringAt(mutation, {part, "expression"}),
                       is_patch ? ExpressionUse::kJsonPatch : ExpressionUse::kApplyConfiguration),
      field + "." + part + ".expression", errors);
  if (!At(mutation, {other}).is_null()) {
    AddInvalid(errors, field + "." + other, "{" + std::string(other) + "}",
               "must not be specified when patchType is " + type);
  }
}

void ValidateMutatedOperations(const Json& object, const char* match, FieldErrors& errors) {
  for (const Json& rule : At(object, {"spec", match, "resourceRules"})) {
    for (const Json& operation : At(rule, {"operations"}))
      ValidateOneOf({{"operations", operation}}, "operations",
                    StrCat("spec.", match, ".resourceRules"), {"*", "CONNECT", "CREATE", "UPDATE"},
                    errors);
  }
}

void ValidateMutatingPolicy(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  AdmissionCompiler compiler(spec, /*is_stored=*/false);
  ValidatePolicy(spec, compiler, errors);
  ValidateMutatedOperations(object, "matchConstraints", errors);
  const Json& mutations = At(spec, {"mutations"});
  for (size_t i = 0; i < mutations.size(); ++i) {
    ValidateMutation(mutations[i], compiler, Indexed("spec.mutations", i), errors);
  }
}

void ValidateActions(const Json& actions, FieldErrors& errors) {
  const std::string field = "spec.validationActions";
  const std::set<Json> seen(actions.begin(), actions.end());
  if (seen.contains("Deny") && seen.contains("Warn")) {
    AddInvalid(errors, field, actions,
               "must not contain both Deny and Warn (repeating the same validation failure "
               "information in the API response and headers serves no purpose)");
  }
}

void ValidateParamRef(const Json& reference, FieldErrors& errors) {
  constexpr const char* kExclusive = "name and selector are mutually exclusive";
  if (reference.is_null()) return;
  const std::string name = StringAt(reference, {"name"});
  const Json& selector = At(reference, {"selector"});
  if (!name.empty() && !selector.is_null()) {
    AddForbidden(errors, "spec.paramRef.name", kExclusive);
    AddForbidden(errors, "spec.paramRef.selector", kExclusive);
  } else if (name.empty() && selector.is_null()) {
    AddRequired(errors, "spec.paramRef", "one of name or selector must be specified");
  }
}

void ValidateBinding(const Json& object, bool has_actions, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateParamRef(At(spec, {"paramRef"}), errors);
  ValidateMatchResources(At(spec, {"matchResources"}), "spec.matchResources", errors);
  if (has_actions) return ValidateActions(At(spec, {"validationActions"}), errors);
  ValidateMutatedOperations(object, "matchResources", errors);
}

std::string ParamText(const Json& reference) {
  if (reference.is_null()) return "<unset>";
  const std::string name = StringAt(reference, {"name"});
  if (name.empty()) return FormatLabelSelector(At(reference, {"selector"}));
  const std::string name_space = StringAt(reference, {"namespace"});
  return (name_space.empty() ? "*" : name_space) + "/" + name;
}

Resource PolicyRow(const char* kind, const char* plural, const char* rules,
                   const char* rules_column) {
  Resource row = AdmissionRow(kind, plural);
  row.set_defaults = SetPolicyDefaults;
  row.columns = {NameColumn(),
                 {rules_column, "integer", "", "Number of rules.", 0},
                 TextColumn("ParamKind", "Kind of the parameter objects."),
                 AgeColumn()};
  row.row = [rules](const Json& object) -> std::vector<Json> {
    const Json& kind_of_params = At(object, {"spec", "paramKind"});
    return {StringAt(object, {"metadata", "name"}), At(object, {"spec", rules}).size(),
            kind_of_params.is_null() ? "<unset>"
                                     : StringAt(kind_of_params, {"apiVersion"}) + "/" +
                                           StringAt(kind_of_params, {"kind"}),
            ObjectAge(object)};
  };
  return row;
}

Resource PolicyBindingRow(const char* kind, const char* plural, bool has_actions) {
  Resource row = AdmissionRow(kind, plural);
  row.set_defaults = [](Json& object) {
    Json& spec = MakeObject(object, "spec");
    if (spec.contains("matchResources")) SetMatchDefaults(spec["matchResources"]);
  };
  row.validate = [has_actions](const Json& object, const Json*, FieldErrors& errors) {
    ValidateBinding(object, has_actions, errors);
  };
  row.columns = {NameColumn(), TextColumn("PolicyName", "The policy."),
                 TextColumn("ParamRef", "Reference to the parameter objects."), AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), StringAt(object, {"spec", "policyName"}),
            ParamText(At(object, {"spec", "paramRef"})), ObjectAge(object)};
  };
  return row;
}

}  // namespace

Resource ValidatingAdmissionPolicyRow() {
  Resource row = PolicyRow("ValidatingAdmissionPolicy", "validatingadmissionpolicies",
                           "validations", "Validations");
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.validate = ValidateValidatingPolicy;
  return row;
}

Resource MutatingAdmissionPolicyRow() {
  Resource row =
      PolicyRow("MutatingAdmissionPolicy", "mutatingadmissionpolicies", "mutations", "Mutations");
  row.validate = ValidateMutatingPolicy;
  return row;
}

Resource ValidatingAdmissionPolicyBindingRow() {
  return PolicyBindingRow("ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings",
                          /*has_actions=*/true);
}

Resource MutatingAdmissionPolicyBindingRow() {
  return PolicyBindingRow("MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings",
                          /*has_actions=*/false);
}

}  // namespace pintle::model
