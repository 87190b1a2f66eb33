// FlowSchema and PriorityLevelConfiguration.
#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <string>
#include <string_view>

#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/flow_defaults.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/field_formats.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// A list with something in it, and nothing else beside "*".
bool CheckWildcardList(const Json& rule, const char* name, std::string_view missing,
                       std::string_view what, const std::string& field, FieldErrors& errors) {
  const Json& list = At(rule, {name});
  const std::string at = field + "." + name;
  if (list.empty()) {
    AddRequired(errors, at, missing);
    return false;
  }
  const bool star = std::find(list.begin(), list.end(), "*") != list.end();
  if (star && list.size() > 1) {
    AddInvalid(errors, at, list, "if '*' is present, must not specify other " + std::string(what));
  }
  return !star;
}

const std::initializer_list<std::string_view> kFlowVerbs = {
    "create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch"};

void ValidateFlowVerbs(const Json& rule, const std::string& field, FieldErrors& errors) {
  if (!CheckWildcardList(rule, "verbs", "verbs must contain at least one value", "verbs", field,
                         errors)) {
    return;
  }
  for (const Json& verb : At(rule, {"verbs"})) {
    const std::string text = verb.get<std::string>();
    if (std::find(kFlowVerbs.begin(), kFlowVerbs.end(), text) != kFlowVerbs.end()) continue;
    return AddNotSupported(errors, field + ".verbs", At(rule, {"verbs"}), kFlowVerbs);
  }
}

void ValidateFlowResources(const Json& rule, const std::string& field, FieldErrors& errors) {
  ValidateFlowVerbs(rule, field, errors);
  CheckWildcardList(rule, "apiGroups", "resource rules must supply at least one api group",
                    "api groups", field, errors);
  CheckWildcardList(rule, "resources", "resource rules must supply at least one resource",
                    "resources", field, errors);
  const Json& namespaces = At(rule, {"namespaces"});
  if (namespaces.empty() && At(rule, {"clusterScope"}) == true) return;
  if (!CheckWildcardList(rule, "namespaces",
                         "resource rules that are not cluster scoped must supply at least one "
                         "namespace",
                         "namespaces", field, errors)) {
    return;
  }
  for (size_t i = 0; i < namespaces.size(); ++i) {
    for (const std::string& complaint : CheckDns1123Label(namespaces[i].get<std::string>())) {
      AddInvalid(errors, Indexed(field + ".namespaces", i), namespaces[i],
                 "each member of this list must be '*' or a DNS-1123 label; " + complaint);
    }
  }
}

struct SubjectKind {
  const char* kind;
  const char* part;
};
constexpr SubjectKind kSubjectKinds[] = {
    {"Group", "group"}, {"ServiceAccount", "serviceAccount"}, {"User", "user"}};

void ValidateFlowSubject(const Json& subject, const std::string& field, FieldErrors& errors) {
  const std::string kind = StringAt(subject, {"kind"});
  bool known = false;
  for (const SubjectKind& each : kSubjectKinds) known = known || kind == each.kind;
  if (!known) return;
  for (const SubjectKind& each : kSubjectKinds) {
    const std::string part = each.part;
    const std::string at = field + "." + part;
    const Json& value = At(subject, {part});
    if (kind != each.kind) {
      if (value.is_null()) continue;
      AddForbidden(errors, at, part + " is forbidden when subject kind is not '" + each.kind + "'");
      continue;
    }
    if (value.is_null()) {
      AddRequired(errors, at, part + " is required when subject kind is '" + kind + "'");
      continue;
    }
    if (const std::string name = StringAt(value, {"name"});
        part == "serviceAccount" && !name.empty() && name != "*")
      AddComplaints(errors, at + ".name", name, CheckDns1123Subdomain(name));
  }
}

void ValidateFlowRule(const Json& rule, const std::string& field, FieldErrors& errors) {
  const Json& subjects = At(rule, {"subjects"});
  for (size_t i = 0; i < subjects.size(); ++i) {
    ValidateFlowSubject(subjects[i], Indexed(field + ".subjects", i), errors);
  }
  const Json& resources = At(rule, {"resourceRules"});
  const Json& others = At(rule, {"nonResourceRules"});
  if (resources.empty() && others.empty()) {
    AddRequired(errors, field,
                "at least one of resourceRules and nonResourceRules has to be non-empty");
  }
  for (size_t i = 0; i < resources.size(); ++i) {
    ValidateFlowResources(resources[i], Indexed(field + ".resourceRules", i), errors);
  }
  for (size_t i = 0; i < others.size(); ++i) {
    const std::string at = Indexed(field + ".nonResourceRules", i);
    ValidateFlowVerbs(others[i], at, errors);
    if (!CheckWildcardList(others[i], "nonResourceURLs",
                           "nonResourceURLs must contain at least one value", "non-resource URLs",
                           at, errors))
      continue;
    const Json& urls = others[i]["nonResourceURLs"];
    for (size_t j = 0; j < urls.size(); ++j)
      FindFieldFormat("url-pattern")
          ->validate(urls[j], Indexed(at + ".nonResourceURLs", j), errors);
  }
}

void ValidateMandatorySpec(const Json& object, const FlowSpecs& defaults, FieldErrors& errors) {
  const std::string name = StringAt(object, {"metadata", "name"});
  if (!IsMandatoryFlowObject(name)) return;
  const Json& spec = At(object, {"spec"});
  Json fixed = defaults.at(name);
  const bool has_shares = fixed.contains("exempt");
  if (has_shares) fixed["exempt"] = At(spec, {"exempt"});
  if (SemanticEqual(spec, fixed)) return;
  AddInvalid(errors, "spec", spec,
             "spec of '" + name + (has_shares ? "' except the 'spec.exempt' field" : "'") +
                 " must equal the fixed value");
}

void ValidateFlowSchema(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const int64_t precedence = IntAt(spec, {"matchingPrecedence"});
  const std::string field = "spec.matchingPrecedence";
  if (precedence == 1 && StringAt(object, {"metadata", "name"}) != "exempt") {
    AddInvalid(errors, field, precedence,
               "only the schema named 'exempt' may have matchingPrecedence 1");
  }
  const Json& rules = At(spec, {"rules"});
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateFlowRule(rules[i], Indexed("spec.rules", i), errors);
  }
  ValidateMandatorySpec(object, DefaultFlowSchemas(), errors);
}

void SetPriorityLevelDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  const auto limited = spec.find("limited");
  if (limited == spec.end()) return;
  Json& response = MakeObject(*limited, "limitResponse");
  if (!response.contains("queuing")) return;
  for (const auto& [name, value] :
       {std::pair{"handSize", 8}, std::pair{"queues", 64}, std::pair{"queueLengthLimit", 50}}) {
    if (IntAt(response["queuing"], {name}) == 0) response["queuing"][name] = value;
  }
}

void ValidateQueuing(const Json& queuing, FieldErrors& errors) {
  const std::string field = "spec.limited.limitResponse.queuing.";
  const int64_t queues = IntAt(queuing, {"queues"});
  const int64_t hand = IntAt(queuing, {"handSize"});
  if (hand > queues) {
    AddInvalid(errors, field + "handSize", hand,
               "should not be greater than queues (" + std::to_string(queues) + ")");
  } else if (hand > 0 && std::log2(queues) * static_cast<double>(hand) > 60) {
    AddInvalid(errors, field + "handSize", hand,
               StrCat("required entropy bits of deckSize ", queues, " and handSize ", hand,
                      " should not be greater than 60"));
  }
}

void ValidateLimitResponse(const Json& response, FieldErrors& errors) {
  const std::string field = "spec.limited.limitResponse";
  const std::string type = StringAt(response, {"type"});
  const Json& queuing = At(response, {"queuing"});
  if (type == "Queue") {
    if (!queuing.is_null()) return ValidateQueuing(queuing, errors);
    AddRequired(errors, field + ".queuing",
                "must not be empty if limited.limitResponse.type is Limited");
  } else if (type == "Reject") {
    if (queuing.is_null()) return;
    AddForbidden(errors, field + ".queuing",
                 "must be nil if limited.limitResponse.type is not Limited");
  }
}

void ValidatePriorityLevel(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const std::string type = StringAt(spec, {"type"});
  const Json& limited = At(spec, {"limited"});
  const Json& exempt = At(spec, {"exempt"});
  if ((StringAt(object, {"metadata", "name"}) == "exempt") != (type == "Exempt")) {
    AddInvalid(errors, "spec.type", type, "must be 'Exempt' if and only if `name` is 'exempt'");
  }
  constexpr const char* kInternal = "flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares";
  if (At(object, {"metadata", "annotations"}).contains(kInternal))
    AddForbidden(errors, "metadata.annotations",
                 StrCat("annotation '", kInternal, "' is forbidden"));
  ValidateMandatorySpec(object, DefaultPriorityLevels(), errors);
  if (type == "Exempt") {
    if (!limited.is_null()) {
      AddForbidden(errors, "spec.limited", "must be nil if the type is not Limited");
    }
  } else if (type == "Limited") {
    if (!exempt.is_null()) {
      AddForbidden(errors, "spec.exempt", "must be nil if the type is Limited");
    }
    if (limited.is_null()) {
      return AddRequired(errors, "spec.limited", "must not be empty when type is Limited");
    }
    ValidateLimitResponse(At(limited, {"limitResponse"}), errors);
  }
}

std::vector<Json> FlowSchemaCells(const Json& object) {
  const Json& spec = At(object, {"spec"});
  std::string dangling = "?";
  for (const Json& condition : At(object, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) == "Dangling") dangling = StringAt(condition, {"status"});
  }
  return {StringAt(object, {"metadata", "name"}),
          StringAt(spec, {"priorityLevelConfiguration", "name"}),
          IntAt(spec, {"matchingPrecedence"}),
          OrNone(StringAt(spec, {"distinguisherMethod", "type"})),
          ObjectAge(object),
          dangling};
}

std::vector<Json> PriorityLevelCells(const Json& object) {
  const auto cell = [](const Json& value) { return value.is_null() ? Json("<none>") : value; };
  const Json& limited = At(object, {"spec", "limited"});
  const Json& queuing = At(limited, {"limitResponse", "queuing"});
  return {StringAt(object, {"metadata", "name"}),
          StringAt(object, {"spec", "type"}),
          cell(At(limited, {"nominalConcurrencyShares"})),
          cell(At(queuing, {"queues"})),
          cell(At(queuing, {"handSize"})),
          cell(At(queuing, {"queueLengthLimit"})),
          ObjectAge(object)};
}

Resource FlowControlRow(const char* kind, const char* plural) {
  Resource row =
      PlainRow("flowcontrol.apiserver.k8s.io", "io.k8s.api.flowcontrol.v1", kind, plural);
  row.namespaced = false;
  row.has_generation = true;
  GiveStatus(row, Json::object(), AllClientMetadata());
  return row;
}

}  // namespace

Resource FlowSchemaRow() {
  Resource row = FlowControlRow("FlowSchema", "flowschemas");
  row.set_defaults = [](Json& object) {
    Json& spec = MakeObject(object, "spec");
    if (IntAt(spec, {"matchingPrecedence"}) == 0) spec["matchingPrecedence"] = 1000;
  };
  row.validate = ValidateFlowSchema;
  row.columns = {NameColumn(),
                 TextColumn("PriorityLevel", "Priority level of matching requests."),
                 TextColumn("MatchingPrecedence", "Matching order; lower values come first."),
                 TextColumn("DistinguisherMethod", "How requests are divided into flows."),
                 AgeColumn(),
                 TextColumn("MissingPL", "Whether the priority level is missing.")};
  row.row = FlowSchemaCells;
  return row;
}

Resource PriorityLevelConfigurationRow() {
  Resource row = FlowControlRow("PriorityLevelConfiguration", "prioritylevelconfigurations");
  row.set_defaults = SetPriorityLevelDefaults;
  row.validate = ValidatePriorityLevel;
  row.columns = {NameColumn(),
                 TextColumn("Type", "Exempt or Limited."),
                 TextColumn("NominalConcurrencyShares", "Share of the server's concurrency limit."),
                 TextColumn("Queues", "Number of queues."),
                 TextColumn("HandSize", "Number of queues that a flow is spread over."),
                 TextColumn("QueueLengthLimit", "Maximum number of requests in a queue."),
                 AgeColumn()};
  row.row = PriorityLevelCells;
  return row;
}

}  // namespace pintle::model
