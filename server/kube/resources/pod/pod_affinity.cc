#include <set>
#include <string>

#include "object/names.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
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

void ValidateNodeTerm(const Json& term, const std::string& field, FieldErrors& errors) {
  const Json& expressions = At(term, {"matchExpressions"});
  for (size_t i = 0; i < expressions.size(); ++i) {
    ValidateNodeExpression(expressions[i], Indexed(field + ".matchExpressions", i), errors);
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
    ValidateNodeTerm(At(preferred[i], {"preference"}), at + ".preference", errors);
  }
}

// Keys whose values come from the pod itself: each once, and of use only beside a selector.
void ValidateLabelKeys(const Json& part, const char* name, const std::string& field,
                       FieldErrors& errors) {
  const Json& keys = At(part, {name});
  const std::string at = field + "." + name;
  if (keys.empty()) return;
  if (At(part, {"labelSelector"}).is_null()) {
    return AddForbidden(errors, at, "must not be specified when labelSelector is not set");
  }
  std::set<std::string> seen;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string key = keys[i].get<std::string>();
    AddComplaints(errors, Indexed(at, i), key, CheckQualifiedName(key));
    if (!seen.insert(key).second) {
      AddInvalid(errors, Indexed(at, i), key, "exists in " + std::string(name) + " more than once");
    }
  }
}

void ValidatePodTerm(const Json& term, const std::string& field, FieldErrors& errors) {
  for (const Json& name : At(term, {"namespaces"})) {
    AddComplaints(errors, field + ".namespace", name, CheckDns1123Label(name.get<std::string>()));
  }
  ValidateLabelKeys(term, "matchLabelKeys", field, errors);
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
  ValidateLabelKeys(constraint, "matchLabelKeys", field, errors);
}

}  // namespace

void ValidateNodeSelector(const Json& selector, const std::string& field, FieldErrors& errors) {
  const std::string at = field + ".nodeSelectorTerms";
  const Json& terms = At(selector, {"nodeSelectorTerms"});
  for (size_t i = 0; i < terms.size(); ++i) ValidateNodeTerm(terms[i], Indexed(at, i), errors);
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
  std::set<std::string> pairs;
  for (size_t i = 0; i < constraints.size(); ++i) {
    const std::string at = Indexed(field + ".topologySpreadConstraints", i);
    ValidateSpread(constraints[i], at, errors);
    const std::string pair = "{" + StringAt(constraints[i], {"topologyKey"}) + ", " +
                             StringAt(constraints[i], {"whenUnsatisfiable"}) + "}";
    if (!pairs.insert(pair).second) {
      AddDuplicate(errors, at + ".{topologyKey, whenUnsatisfiable}", pair);
    }
  }
}

}  // namespace pintle::server::kube
