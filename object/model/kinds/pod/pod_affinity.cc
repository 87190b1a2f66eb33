#include <set>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr const char* kRequired = "requiredDuringSchedulingIgnoredDuringExecution";
constexpr const char* kPreferred = "preferredDuringSchedulingIgnoredDuringExecution";

void ValidateNodeExpression(const Json& expression, const std::string& field, FieldErrors& errors) {
  const std::string op = StringAt(expression, {"operator"});
  const std::string key = StringAt(expression, {"key"});
  const size_t values = At(expression, {"values"}).size();
  if (op == "In" || op == "NotIn") {
    if (values == 0) {
      AddRequired(errors, field + ".values",
                  "must be specified when `operator` is 'In' or 'NotIn'");
    }
  } else if (op == "Exists" || op == "DoesNotExist") {
    if (values > 0) {
      AddForbidden(errors, field + ".values",
                   "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
    }
  } else if (op == "Gt" || op == "Lt") {
    if (values != 1) {
      AddRequired(errors, field + ".values",
                  "must be specified single value when `operator` is 'Lt' or 'Gt'");
    }
  } else {
    AddInvalid(errors, field + ".operator", op, "not a valid selector operator");
  }
  AddComplaints(errors, field + ".key", key, CheckQualifiedName(key));
}

void ValidateNodeField(const Json& expression, const std::string& field, FieldErrors& errors) {
  const std::string op = StringAt(expression, {"operator"});
  const Json& values = At(expression, {"values"});
  if (op != "In" && op != "NotIn") {
    AddInvalid(errors, field + ".operator", op, "not a valid selector operator");
  } else if (values.size() != 1) {
    AddRequired(
        errors, field + ".values",
        "must be only one value when `operator` is 'In' or 'NotIn' for node field selector");
  }
  const std::string key = StringAt(expression, {"key"});
  if (key != "metadata.name") {
    return AddInvalid(errors, field + ".key", key, "not a valid field selector key");
  }
  for (size_t i = 0; i < values.size(); ++i) {
    AddComplaints(errors, Indexed(field + ".values", i), values[i],
                  CheckDns1123Subdomain(values[i].get<std::string>()));
  }
}

// A preference may have values that no label can have.
void ValidateNodeTerm(const Json& term, bool is_required, const std::string& field,
                      FieldErrors& errors) {
  const Json& expressions = At(term, {"matchExpressions"});
  for (size_t i = 0; i < expressions.size(); ++i) {
    const std::string at = Indexed(field + ".matchExpressions", i);
    ValidateNodeExpression(expressions[i], at, errors);
    const Json& values = At(expressions[i], {"values"});
    for (size_t j = 0; is_required && j < values.size(); ++j)
      AddComplaints(errors, Indexed(at + ".values", j), values[j],
                    CheckLabelValue(StringAt(values[j], {})));
  }
  const Json& fields = At(term, {"matchFields"});
  for (size_t i = 0; i < fields.size(); ++i) {
    ValidateNodeField(fields[i], Indexed(field + ".matchFields", i), errors);
  }
}

void ValidateNodeAffinity(const Json& affinity, const std::string& field, FieldErrors& errors) {
  const Json& required = At(affinity, {kRequired});
  if (!required.is_null()) ValidateNodeSelector(required, field + "." + kRequired, errors);
  const Json& preferred = At(affinity, {kPreferred});
  for (size_t i = 0; i < preferred.size(); ++i) {
    const std::string at = Indexed(field + "." + kPreferred, i);
    ValidateNodeTerm(At(preferred[i], {"preference"}), /*is_required=*/false, at + ".preference",
                     errors);
  }
}

// Keys whose values come from the pod itself: of use only beside a selector.
void ValidateLabelKeys(const Json& part, const char* name, const std::string& field,
                       FieldErrors& errors) {
  const Json& keys = At(part, {name});
  const std::string at = field + "." + name;
  if (keys.empty()) return;
  if (At(part, {"labelSelector"}).is_null()) {
    return AddForbidden(errors, at, "must not be specified when labelSelector is not set");
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string key = keys[i].get<std::string>();
    AddComplaints(errors, Indexed(at, i), key, CheckQualifiedName(key));
  }
}

// A pod's selector has each of its matchLabelKeys once, from MergeLabelKeys.
void ValidateMatchKeys(const Json& term, const std::string& field, FieldErrors& errors) {
  ValidateLabelKeys(term, "matchLabelKeys", field, errors);
  const Json& keys = At(term, {"matchLabelKeys"});
  if (keys.empty()) return;
  const Json& mismatch_keys = At(term, {"mismatchLabelKeys"});
  const std::set<Json> mismatched(mismatch_keys.begin(), mismatch_keys.end());
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < keys.size(); ++i) {
    places[StringAt(keys[i], {})] = i;
    if (mismatched.contains(keys[i]))
      AddInvalid(errors, Indexed(field + ".matchLabelKeys", i), keys[i],
                 "exists in both matchLabelKeys and mismatchLabelKeys");
  }
  std::set<std::string> seen;
  for (const Json& expression : At(term, {"labelSelector", "matchExpressions"})) {
    const std::string key = StringAt(expression, {"key"});
    if (places.contains(key) &&
        (!seen.insert(key).second || At(term, {"labelSelector", "matchLabels"}).contains(key)))
      AddInvalid(errors, Indexed(field, places[key]), key,
                 "exists in both matchLabelKeys and labelSelector");
  }
}

void ValidatePodTerm(const Json& term, const std::string& field, FieldErrors& errors) {
  for (const Json& name : At(term, {"namespaces"})) {
    AddComplaints(errors, field + ".namespace", name, CheckDns1123Label(name.get<std::string>()));
  }
  ValidateMatchKeys(term, field, errors);
  ValidateLabelKeys(term, "mismatchLabelKeys", field, errors);
}

void ValidatePodTerms(const Json& affinity, const std::string& field, FieldErrors& errors) {
  const Json& required = At(affinity, {kRequired});
  for (size_t i = 0; i < required.size(); ++i) {
    ValidatePodTerm(required[i], Indexed(field + "." + kRequired, i), errors);
  }
  const Json& preferred = At(affinity, {kPreferred});
  for (size_t i = 0; i < preferred.size(); ++i) {
    const std::string at = Indexed(field + "." + kPreferred, i);
    ValidatePodTerm(At(preferred[i], {"podAffinityTerm"}), at + ".podAffinityTerm", errors);
  }
}

void ValidateSpread(const Json& constraint, const std::string& field, FieldErrors& errors) {
  const std::string when = StringAt(constraint, {"whenUnsatisfiable"});
  const Json& domains = At(constraint, {"minDomains"});
  if (domains.is_number() && when != "DoNotSchedule") {
    AddInvalid(errors, field + ".minDomains", domains,
               "can only use minDomains if whenUnsatisfiable=DoNotSchedule, not " + when);
  }
  ValidateMatchKeys(constraint, field, errors);
}

}  // namespace

void ValidateNodeSelector(const Json& selector, const std::string& field, FieldErrors& errors) {
  const std::string at = field + ".nodeSelectorTerms";
  const Json& terms = At(selector, {"nodeSelectorTerms"});
  for (size_t i = 0; i < terms.size(); ++i)
    ValidateNodeTerm(terms[i], /*is_required=*/true, Indexed(at, i), errors);
}

void ValidateAffinityRules(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& affinity = At(spec, {"affinity"});
  const std::string at = field + ".affinity";
  ValidateNodeAffinity(At(affinity, {"nodeAffinity"}), at + ".nodeAffinity", errors);
  ValidatePodTerms(At(affinity, {"podAffinity"}), at + ".podAffinity", errors);
  ValidatePodTerms(At(affinity, {"podAntiAffinity"}), at + ".podAntiAffinity", errors);
}

void ValidateTopologySpread(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& constraints = At(spec, {"topologySpreadConstraints"});
  std::map<std::string, std::string> pairs;  // with the path of the last one
  for (size_t i = 0; i < constraints.size(); ++i) {
    const std::string at = Indexed(field + ".topologySpreadConstraints", i);
    ValidateSpread(constraints[i], at, errors);
    const std::string pair = "{" + StringAt(constraints[i], {"topologyKey"}) + ", " +
                             StringAt(constraints[i], {"whenUnsatisfiable"}) + "}";
    if (const std::string earlier = std::exchange(pairs[pair], at); !earlier.empty())
      AddDuplicate(errors, earlier + ".{topologyKey, whenUnsatisfiable}", pair);
  }
}

}  // namespace pintle::model
