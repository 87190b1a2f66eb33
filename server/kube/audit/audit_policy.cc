#include "server/kube/audit/audit_policy.h"

#include <algorithm>
#include <iterator>

#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/names.h"
#include "object/text.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/request/config_object.h"

namespace pintle::server::kube {
namespace {

constexpr ConfigType kAuditPolicy = {"Policy", "audit.k8s.io/v1", R"(
type Policy
  metadata raw
  omitManagedFields bool
  omitStages []string
  rules []Rule
type Rule
  level string
  namespaces []string
  nonResourceURLs []string
  omitManagedFields bool
  omitStages []string
  resources []Resources
  userGroups []string
  users []string
  verbs []string
type Resources
  group string
  resourceNames []string
  resources []string
)",
                                     /*is_lenient=*/true};

constexpr std::string_view kAuditLevels[] = {"None", "Metadata", "Request", "RequestResponse"};
constexpr std::string_view kAuditStages[] = {"RequestReceived", "ResponseStarted",
                                             "ResponseComplete", "Panic"};

template <typename Matches>
bool AnyText(const Json& list, Matches matches) {
  return std::any_of(list.begin(), list.end(), [&](const Json& each) {
    return matches(std::string_view(each.get_ref<const std::string&>()));
  });
}

bool IsEmptyOrHas(const Json& list, std::string_view value) {
  return list.empty() || AnyText(list, [value](std::string_view each) { return each == value; });
}

bool MatchesResources(const Json& resources, const Attributes& request) {
  const std::string group = StringAt(resources, {"group"});
  if (group != request.group && group != "*") return false;
  if (!resources.contains("resources")) return true;
  if (!IsEmptyOrHas(At(resources, {"resourceNames"}), request.name)) return false;
  const std::string& part = request.subresource;
  const std::string whole = part.empty() ? request.resource : StrCat(request.resource, "/", part);
  return AnyText(resources["resources"], [&](std::string_view each) {
    return each == whole || each == "*" || each == request.resource + "/*" ||
           (!part.empty() && each == "*/" + part);
  });
}

bool MatchesAuditRule(const Json& rule, const User* user, const Attributes& request) {
  const Json& users = At(rule, {"users"});
  const Json& groups = At(rule, {"userGroups"});
  if (user == nullptr && (!users.empty() || !groups.empty())) return false;
  if (user != nullptr && !IsEmptyOrHas(users, user->name)) return false;
  if (!groups.empty() &&
      !AnyText(groups, [user](std::string_view group) { return user->InGroup(group); }))
    return false;
  if (!IsEmptyOrHas(At(rule, {"verbs"}), request.verb)) return false;
  const Json& resources = At(rule, {"resources"});
  if (rule.contains("namespaces") || !resources.empty()) {
    return !request.is_path() && IsEmptyOrHas(At(rule, {"namespaces"}), request.name_space) &&
           (resources.empty() ||
            std::any_of(resources.begin(), resources.end(),
                        [&](const Json& each) { return MatchesResources(each, request); }));
  }
  if (!rule.contains("nonResourceURLs")) return true;
  return request.is_path() && AnyText(rule["nonResourceURLs"], [&](std::string_view url) {
           return url == request.path ||
                  (url.ends_with('*') && request.path.starts_with(url.substr(0, url.size() - 1)));
         });
}

absl::StatusOr<AuditRule> ReadAuditRule(const Json& rule, const Json& policy) {
  const auto* level = std::ranges::find(kAuditLevels, StringAt(rule, {"level"}));
  if (level == std::end(kAuditLevels))
    return absl::InvalidArgumentError("level must be None, Metadata, Request or RequestResponse");
  if (rule.contains("nonResourceURLs") &&
      (rule.contains("resources") || rule.contains("namespaces")))
    return absl::InvalidArgumentError(
        "rules cannot apply to both regular resources and non-resource URLs");
  if (AnyText(At(rule, {"nonResourceURLs"}), [](std::string_view url) {
        return url != "*" && (!url.starts_with('/') || url.find('*') < url.size() - 1);
      }))
    return absl::InvalidArgumentError("a non-resource URL begins with / and may only end in *");
  for (const Json& each : At(rule, {"resources"})) {
    const std::string group = StringAt(each, {"group"});
    if (!group.empty() && group != "*" && !CheckDns1123Subdomain(group).empty())
      return absl::InvalidArgumentError(Quoted(group) + " is not the name of an API group");
    if (each.contains("resourceNames") && !each.contains("resources"))
      return absl::InvalidArgumentError("using resourceNames requires at least one resource");
  }
  AuditRule read{static_cast<AuditLevel>(level - kAuditLevels)};
  for (const Json* scope : {&policy, &rule}) {
    for (const std::string& stage : StringsOf(At(*scope, {"omitStages"}))) {
      if (std::ranges::count(kAuditStages, stage) == 0)
        return absl::InvalidArgumentError(StrCat("unknown stage ", Quoted(stage)));
      read.omitted_stages.push_back(stage);
    }
    read.omits_managed_fields = scope->value("omitManagedFields", read.omits_managed_fields);
  }
  return read;
}

}  // namespace

std::string_view AuditLevelName(AuditLevel level) {
  return kAuditLevels[static_cast<size_t>(level)];
}

absl::StatusOr<AuditPolicy> AuditPolicy::Read(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const Json file, ReadConfigObject(path, kAuditPolicy));
  AuditPolicy policy;
  for (const Json& conditions : At(file, {"rules"})) {
    absl::StatusOr<AuditRule> rule = ReadAuditRule(conditions, file);
    if (!rule.ok())
      return absl::InvalidArgumentError(
          StrCat("rules[", policy.rules_.size(), "]: ", std::string(rule.status().message())));
    policy.rules_.emplace_back(conditions, *std::move(rule));
  }
  if (policy.rules_.empty()) return absl::InvalidArgumentError("the policy has no rules");
  return policy;
}

const AuditRule& AuditPolicy::RuleFor(const User* user, const Attributes& request) const {
  for (const auto& [conditions, rule] : rules_) {
    if (MatchesAuditRule(conditions, user, request)) return rule;
  }
  static const AuditRule& none = *new AuditRule;
  return none;
}

}  // namespace pintle::server::kube
