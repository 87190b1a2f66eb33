#include "object/model/kinds/apiserver/admission_rules.h"

#include <algorithm>
#include <set>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/warnings.h"
#include "object/names.h"

namespace pintle::model {
namespace {

bool HasStar(const Json& list) { return std::find(list.begin(), list.end(), "*") != list.end(); }

// A list that must say something, and nothing else beside "*".
void ValidateStarList(const Json& rule, const char* name, std::string_view what,
                      const std::string& field, FieldErrors& errors) {
  const Json& list = At(rule, {name});
  const std::string at = field + "." + name;
  if (list.empty()) AddRequired(errors, at);
  if (list.size() > 1 && HasStar(list)) {
    AddInvalid(errors, at, list, "if '*' is present, must not specify other " + std::string(what));
  }
}

// "pods", "pods/status", "pods/*", "*/scale", "*/*", "*": none of them covered by another.
void ValidateRuleResources(const Json& resources, const std::string& field, FieldErrors& errors) {
  if (resources.empty()) AddRequired(errors, field);
  std::set<std::string> whole_resources;
  std::set<std::string> whole_subresources;
  bool has_plain = false;
  for (size_t i = 0; i < resources.size(); ++i) {
    const std::string each = resources[i].get<std::string>();
    const std::string at = Indexed(field, i);
    if (each.empty()) {
      AddRequired(errors, at);
      continue;
    }
    const size_t slash = each.find('/');
    if (slash == std::string::npos) {
      has_plain = each != "*";
      continue;
    }
    const std::string resource = each.substr(0, slash);
    const std::string subresource = each.substr(slash + 1);
    if (whole_resources.contains(resource)) {
      AddInvalid(errors, at, each, "if '" + resource + "/*' is present, must not specify " + each);
    }
    if (whole_subresources.contains(subresource)) {
      AddInvalid(errors, at, each,
                 "if '*/" + subresource + "' is present, must not specify " + each);
    }
    if (subresource == "*") whole_resources.insert(resource);
    if (resource == "*") whole_subresources.insert(subresource);
  }
  if (resources.size() > 1 &&
      std::find(resources.begin(), resources.end(), "*/*") != resources.end()) {
    AddInvalid(errors, field, resources, "if '*/*' is present, must not specify other resources");
  }
  if (HasStar(resources) && has_plain) {
    AddInvalid(errors, field, resources,
               "if '*' is present, must not specify other resources without subresources");
  }
}

}  // namespace

bool IsBlank(const std::string& text) {
  return text.find_first_not_of(" \t\r\n") == std::string::npos;
}

void ValidateAdmissionRule(const Json& rule, const std::string& field, FieldErrors& errors) {
  ValidateStarList(rule, "operations", "operations", field, errors);
  ValidateStarList(rule, "apiGroups", "API groups", field, errors);
  ValidateStarList(rule, "apiVersions", "API versions", field, errors);
  const Json& versions = At(rule, {"apiVersions"});
  for (size_t i = 0; i < versions.size(); ++i) {
    if (versions[i] == "") AddRequired(errors, Indexed(field + ".apiVersions", i));
  }
  ValidateRuleResources(At(rule, {"resources"}), field + ".resources", errors);
}

void ValidateMatchConditions(const Json& conditions, AdmissionCompiler& compiler,
                             const std::string& field, FieldErrors& errors) {
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string at = Indexed(field, i);
    const std::string expression = StringAt(conditions[i], {"expression"});
    if (IsBlank(expression)) AddRequired(errors, at + ".expression");
    ValidateCompiled(compiler.Compile(expression, ExpressionUse::kCondition), at + ".expression",
                     errors);
  }
}

Resource AdmissionRow(const char* kind, const char* plural) {
  Resource row =
      PlainRow("admissionregistration.k8s.io", "io.k8s.api.admissionregistration.v1", kind, plural);
  row.namespaced = false;
  row.has_generation = true;
  row.unconditional_update = false;
  row.warn = [](const Json& object, const Json*, Warnings& warnings) {
    if (StringAt(object, {"metadata", "name"}).ends_with(".static.k8s.io"))
      AddWarning(warnings, "metadata.name",
                 "names ending with \".static.k8s.io\" are reserved for static manifest-based "
                 "configurations and cannot be managed via the API");
  };
  return row;
}

void SetMatchDefaults(Json& match) {
  for (const char* name : {"namespaceSelector", "objectSelector"}) MakeObject(match, name);
}

void ValidateMatchResources(const Json& match, const std::string& field, FieldErrors& errors) {
  if (match.is_null()) return;
  for (const char* name : {"resourceRules", "excludeResourceRules"}) {
    const Json& rules = At(match, {name});
    for (size_t i = 0; i < rules.size(); ++i) {
      const std::string at = Indexed(field + "." + name, i);
      ValidateAdmissionRule(rules[i], at, errors);
    }
  }
}

}  // namespace pintle::model
