#include <algorithm>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/resource_names.h"
#include "object/model/kinds/row_parts.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// What a scope can count; everything else with it is a mistake.
bool ScopeFits(std::string_view scope, std::string_view name) {
  if (scope == "VolumeAttributesClass")
    return name == "persistentvolumeclaims" || name == "requests.storage";
  if (name == "pods" || scope == "BestEffort") return name == "pods";
  for (const char* prefix : {"limits.", "requests."}) {
    if (name.starts_with(prefix)) name.remove_prefix(std::string_view(prefix).size());
  }
  return name == "cpu" || name == "memory";
}

bool IsQuotaScope(std::string_view scope) {
  static constexpr std::string_view kScopes[] = {
      "Terminating",          "NotTerminating", "BestEffort",
      "NotBestEffort",        "PriorityClass",  "CrossNamespacePodAffinity",
      "VolumeAttributesClass"};
  return std::find(std::begin(kScopes), std::end(kScopes), scope) != std::end(kScopes);
}

// `field` is where the scopes are, `scope_field` where this one is.
void ValidateScope(const Json& spec, const std::string& scope, const Json& scopes,
                   const std::string& field, const std::string& scope_field,
                   std::set<std::string>& seen, FieldErrors& errors) {
  if (!IsQuotaScope(scope)) {
    const Json own = scope;
    return AddInvalid(errors, scope_field, scope_field == field ? scopes : own,
                      "unsupported scope");
  }
  const Json& hard = At(spec, {"hard"});
  if (!seen.insert(scope).second || !hard.is_object()) return;
  for (const auto& [name, amount] : hard.items()) {
    if (name.find('/') != std::string::npos || ScopeFits(scope, name)) continue;
    AddInvalid(errors, field, scopes, "unsupported scope applied to resource");
  }
}

void ValidateNoConflict(const std::set<std::string>& seen, const Json& scopes,
                        const std::string& field, FieldErrors& errors) {
  for (const char* scope : {"BestEffort", "Terminating"}) {
    if (seen.contains(scope) && seen.contains(std::string("Not") + scope)) {
      AddInvalid(errors, field, scopes, "conflicting scopes");
    }
  }
}

void ValidateScopeSelector(const Json& spec, FieldErrors& errors) {
  const std::string at = "spec.scopeSelector.matchExpressions";
  const Json& expressions = At(spec, {"scopeSelector", "matchExpressions"});
  std::set<std::string> seen;
  for (const Json& expression : expressions) {
    const std::string scope = StringAt(expression, {"scopeName"});
    const std::string op = StringAt(expression, {"operator"});
    const Json& values = At(expression, {"values"});
    ValidateScope(spec, scope, expressions, at, at + ".scopeName", seen, errors);
    if (op == "In" || op == "NotIn") {
      if (values.empty()) {
        AddRequired(
            errors, at + ".values",
            "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector");
      }
    } else if (op != "Exists" && op != "DoesNotExist") {
      AddInvalid(errors, at + ".operator", op, "not a valid selector operator");
    } else if (!values.empty()) {
      AddInvalid(
          errors, at + ".values", values,
          "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
    }
    if (op != "Exists" && scope != "PriorityClass" && scope != "VolumeAttributesClass" &&
        IsQuotaScope(scope)) {
      AddInvalid(errors, at + ".operator", op,
                 "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, "
                 "ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, "
                 "ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity");
    }
  }
  ValidateNoConflict(seen, expressions, at, errors);
}

void ValidateQuotaAmounts(const Json& amounts, const std::string& field, FieldErrors& errors) {
  if (!amounts.is_object()) return;
  for (const auto& [name, amount] : amounts.items()) {
    ValidateQuotaResourceName(name, Keyed(field, name), errors);
    ValidateResourceAmount(name, amount, Keyed(field, name), errors, /*in_pod=*/false);
  }
}

std::set<std::string> QuotaScopes(const Json& object) {
  std::set<std::string> scopes;
  for (const Json& scope : At(object, {"spec", "scopes"})) scopes.insert(scope.get<std::string>());
  return scopes;
}

void ValidateResourceQuota(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const Json& scopes = At(spec, {"scopes"});
  ValidateQuotaAmounts(At(spec, {"hard"}), "spec.hard", errors);
  std::set<std::string> seen;
  for (const Json& scope : scopes) {
    ValidateScope(spec, scope.get<std::string>(), scopes, "spec.scopes", "spec.scopes", seen,
                  errors);
  }
  ValidateNoConflict(QuotaScopes(object), scopes, "spec.scopes", errors);
  ValidateScopeSelector(spec, errors);
  for (const char* list : {"hard", "used"}) {
    ValidateQuotaAmounts(At(object, {"status", list}), std::string("status.") + list, errors);
  }
  if (old != nullptr && QuotaScopes(object) != QuotaScopes(*old)) {
    AddInvalid(errors, "spec.scopes", scopes, "field is immutable");
  }
}

void WarnOfResourceQuota(const Json& object, const Json* old, Warnings& warnings) {
  if (old != nullptr) return;
  const Json& hard = At(object, {"spec", "hard"});
  for (const std::string resource : {"cpu", "memory", "ephemeral-storage"}) {
    std::string name = "requests." + resource;
    if (!hard.contains(name) && resource != "ephemeral-storage") name = resource;
    const auto request = Quantity::Parse(StringAt(hard, {name}));
    const auto limit = Quantity::Parse(StringAt(hard, {"limits." + resource}));
    if (request.ok() && limit.ok() && *limit < *request)
      warnings.push_back(StrCat("ResourceQuota ", name, " (", request->Canonical(),
                                ") should be less than limits.", resource, " (", limit->Canonical(),
                                ")"));
  }
}

std::vector<Json> ResourceQuotaCells(const Json& object) {
  std::string requests;
  std::string limits;
  const Json& hard = At(object, {"status", "hard"});
  if (hard.is_object()) {
    for (const auto& [name, most] : hard.items()) {
      std::string& text = name.starts_with("limits.") ? limits : requests;
      const std::string used = StringAt(object, {"status", "used", name});
      if (!text.empty()) text += ", ";
      text += name + ": " + (used.empty() ? "0" : used) + "/" + most.get<std::string>();
    }
  }
  return {StringAt(object, {"metadata", "name"}), requests, limits, ObjectAge(object)};
}

}  // namespace

Resource ResourceQuotaRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "ResourceQuota", "resourcequotas");
  row.short_names = {"quota"};
  row.answers_deleted = true;
  GiveStatus(row);
  row.set_defaults = [](Json& quota) {
    if (quota.contains("spec")) RoundResourceLists(quota["spec"], {"hard"});
  };
  row.warn = WarnOfResourceQuota;
  row.validate = ValidateResourceQuota;
  row.columns = {NameColumn(), TextColumn("Request", "Used and allowed resource requests."),
                 TextColumn("Limit", "Used and allowed resource limits."), AgeColumn()};
  row.row = ResourceQuotaCells;
  return row;
}

}  // namespace pintle::model
