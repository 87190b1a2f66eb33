#include "server/kube/flowcontrol/flow_rules.h"

#include <algorithm>
#include <cmath>
#include <list>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/flow_defaults.h"
#include "object/text.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/metrics/metric_family.h"

namespace pintle::server::kube {
namespace {

FlowSchema::Target FlowTargetOf(const Json& rule) {
  return {.verbs = StringsOf(At(rule, {"verbs"})),
          .groups = StringsOf(At(rule, {"apiGroups"})),
          .resources = StringsOf(At(rule, {"resources"})),
          .namespaces = StringsOf(At(rule, {"namespaces"})),
          .paths = StringsOf(At(rule, {"nonResourceURLs"})),
          .cluster_scope = At(rule, {"clusterScope"}) == true};
}

FlowSchema::Rule FlowRuleOf(const Json& written) {
  FlowSchema::Rule rule;
  for (const Json& subject : At(written, {"subjects"})) {
    const std::string kind = StringAt(subject, {"kind"});
    if (kind == "User") rule.users.push_back(StringAt(subject, {"user", "name"}));
    if (kind == "Group") rule.groups.push_back(StringAt(subject, {"group", "name"}));
    if (kind != "ServiceAccount") continue;
    const std::string name = StringAt(subject, {"serviceAccount", "name"});
    const std::string prefix =
        StrCat("system:serviceaccount:", StringAt(subject, {"serviceAccount", "namespace"}), ":");
    if (name == "*") {
      rule.user_prefixes.push_back(prefix);
    } else {
      rule.users.push_back(prefix + name);
    }
  }
  for (const Json& each : At(written, {"resourceRules"}))
    rule.resources.push_back(FlowTargetOf(each));
  for (const Json& each : At(written, {"nonResourceRules"}))
    rule.paths.push_back(FlowTargetOf(each));
  return rule;
}

bool ListsWord(const FlowSchema::Words& words, std::string_view wanted) {
  return std::ranges::any_of(
      words, [wanted](std::string_view word) { return word == "*" || word == wanted; });
}

bool IsFlowSubject(const FlowSchema::Rule& rule, const User& user) {
  return ListsWord(rule.users, user.name) ||
         std::ranges::any_of(
             rule.groups,
             [&](std::string_view group) { return group == "*" || user.InGroup(group); }) ||
         std::ranges::any_of(rule.user_prefixes, [&](const std::string& prefix) {
           return user.name.starts_with(prefix);
         });
}

// "/healthz" and "/healthz/*" both cover everything below /healthz/.
bool CoversFlowPath(std::string_view pattern, std::string_view path) {
  if (pattern == "*" || pattern == path) return true;
  if (pattern.ends_with('*')) pattern.remove_suffix(1);
  return path.starts_with(pattern) &&
         (pattern.ends_with('/') || path.substr(pattern.size()).starts_with('/'));
}

bool MatchesFlowRule(const FlowSchema::Rule& rule, const Attributes& request) {
  if (!IsFlowSubject(rule, *request.user)) return false;
  if (request.is_path()) {
    return std::ranges::any_of(rule.paths, [&](const FlowSchema::Target& target) {
      return ListsWord(target.verbs, request.verb) &&
             std::ranges::any_of(target.paths, [&](const std::string& pattern) {
               return CoversFlowPath(pattern, request.path);
             });
    });
  }
  const std::string resource = request.subresource.empty()
                                   ? request.resource
                                   : StrCat(request.resource, "/", request.subresource);
  return std::ranges::any_of(rule.resources, [&](const FlowSchema::Target& target) {
    return ListsWord(target.verbs, request.verb) && ListsWord(target.groups, request.group) &&
           ListsWord(target.resources, resource) &&
           (request.name_space.empty() ? target.cluster_scope
                                       : ListsWord(target.namespaces, request.name_space));
  });
}

// `mandatory` owns the objects that it puts into `objects`.
void ApplyMandatorySpecs(FlowRules::Objects& objects, const FlowSpecs& defaults,
                         std::list<FlowObject>& mandatory) {
  for (const char* name : {"exempt", "catch-all"}) {
    FlowObject& own = mandatory.emplace_back(FlowObject{name, "", defaults.at(name)});
    const auto found = std::ranges::lower_bound(objects, own.name, {}, &FlowObject::name);
    if (found == objects.end() || (*found)->name != name) {
      objects.insert(found, &own);
      continue;
    }
    const FlowObject& stored = *std::exchange(*found, &own);
    own.uid = stored.uid;
    const Json& shares = At(stored.spec, {"exempt"});
    if (own.spec.contains("exempt") && shares.is_object()) own.spec["exempt"] = shares;
  }
}

FlowSchemaPtr PrepareFlowSchema(const FlowObject& object, const FlowObject& level) {
  const int64_t precedence = IntAt(object.spec, {"matchingPrecedence"});
  FlowSchema schema{
      .name = object.name,
      .uid = object.uid,
      .level = level.name,
      .level_uid = level.uid,
      .metric_labels = LabelValues({object.name, level.name}),
      .precedence = object.name == "exempt" ? 1 : std::max<int64_t>(precedence, 2),
      .by_namespace = At(object.spec, {"distinguisherMethod", "type"}) == "ByNamespace",
      .rules = {}};
  for (const Json& rule : At(object.spec, {"rules"})) schema.rules.push_back(FlowRuleOf(rule));
  return std::make_shared<const FlowSchema>(std::move(schema));
}

bool IsExemptLevel(const FlowObject& level) { return At(level.spec, {"type"}) == "Exempt"; }

// Values that another program stored may be anything.
int64_t LevelNumber(const FlowObject& level, const char* field) {
  return std::clamp<int64_t>(
      IntAt(level.spec, {IsExemptLevel(level) ? "exempt" : "limited", field}), 0, INT32_MAX);
}

int64_t PercentOfSeats(int64_t seats, int64_t percent) {
  return std::llround(static_cast<double>(seats) * static_cast<double>(percent) / 100);
}

LevelLimits LimitsOfLevel(const FlowObject& level, int64_t seats, int64_t all_shares) {
  LevelLimits limits{.is_exempt = IsExemptLevel(level)};
  limits.nominal =
      (seats * LevelNumber(level, "nominalConcurrencyShares") + all_shares - 1) / all_shares;
  limits.lendable =
      PercentOfSeats(limits.nominal, std::min<int64_t>(LevelNumber(level, "lendablePercent"), 100));
  limits.borrowable =
      At(level.spec, {"limited", "borrowingLimitPercent"}).is_null()
          ? seats
          : PercentOfSeats(limits.nominal, LevelNumber(level, "borrowingLimitPercent"));
  const auto queuing = [&level](const char* field) {
    return std::clamp<int64_t>(IntAt(level.spec, {"limited", "limitResponse", "queuing", field}), 0,
                               INT32_MAX);
  };
  limits.queued_per_flow = queuing("handSize") * queuing("queueLengthLimit");
  limits.queued_in_all = queuing("queues") * queuing("queueLengthLimit");
  limits.queued_when_full = std::min(queuing("handSize"), limits.queued_per_flow);
  return limits;
}

}  // namespace

FlowObject FlowObject::Of(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), StringAt(object, {"metadata", "uid"}),
          At(object, {"spec"})};
}

FlowRules::FlowRules(Objects schemas, Objects levels, int64_t seats) {
  std::list<FlowObject> mandatory;
  ApplyMandatorySpecs(schemas, DefaultFlowSchemas(), mandatory);
  ApplyMandatorySpecs(levels, DefaultPriorityLevels(), mandatory);
  int64_t all_shares = 0, all_lendable = 0;
  absl::flat_hash_map<std::string_view, const FlowObject*> levels_by_name;
  for (const FlowObject* level : levels) {
    all_shares += LevelNumber(*level, "nominalConcurrencyShares");
    levels_by_name.emplace(level->name, level);
  }
  for (const FlowObject* level : levels)
    all_lendable += (levels_[level->name] = LimitsOfLevel(*level, seats, all_shares)).lendable;
  for (auto& [name, limits] : levels_)
    limits.borrowable = std::min(limits.borrowable, all_lendable - limits.lendable);

  for (const FlowObject* object : schemas) {
    FlowSchemaPtr& schema = object->prepared;
    const auto level =
        schema != nullptr
            ? levels_by_name.find(schema->level)
            : levels_by_name.find(StringAt(object->spec, {"priorityLevelConfiguration", "name"}));
    if (level == levels_by_name.end()) continue;
    if (schema == nullptr || schema->level_uid != level->second->uid)
      schema = PrepareFlowSchema(*object, *level->second);
    schemas_.push_back(schema);
  }
  std::ranges::stable_sort(schemas_, {}, &FlowSchema::precedence);
  // It matches everybody, so those after it never do.
  schemas_.erase(std::ranges::find(schemas_, "catch-all", &FlowSchema::name) + 1, schemas_.end());
}

FlowRules FlowRules::Flat(int64_t seats) {
  FlowRules rules({}, {}, seats);
  rules.levels_["catch-all"] = {
      .nominal = seats, .queued_per_flow = 1000, .queued_in_all = 4000, .queued_when_full = 8};
  return rules;
}

const FlowSchemaPtr& FlowRules::Match(const Attributes& request) const {
  for (const FlowSchemaPtr& schema : schemas_) {
    for (const FlowSchema::Rule& rule : schema->rules) {
      if (MatchesFlowRule(rule, request)) return schema;
    }
  }
  return schemas_.back();
}

}  // namespace pintle::server::kube
