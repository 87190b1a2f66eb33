#include "server/kube/admission/quota/limited_resources.h"

#include <algorithm>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

bool UsesMore(const Amounts& after, const Amounts& before) {
  return std::ranges::any_of(after, [&before](const auto& each) {
    const auto earlier = before.find(each.first);
    return earlier == before.end() ? !each.second.is_zero() : earlier->second < each.second;
  });
}

// As upstream, by the scope's name alone.
bool CoversScope(const Json& quota, const std::string& name, const Resource& resource,
                 const Json& object) {
  const Json& scopes = At(quota, {"spec", "scopes"});
  if (std::find(scopes.begin(), scopes.end(), name) != scopes.end() &&
      IsInOneScope({{"scopeName", name}, {"operator", "Exists"}}, resource, object))
    return true;
  const Json& expressions = At(quota, {"spec", "scopeSelector", "matchExpressions"});
  return std::any_of(expressions.begin(), expressions.end(), [&](const Json& each) {
    return StringAt(each, {"scopeName"}) == name && IsInOneScope(each, resource, object);
  });
}

}  // namespace

Result<Done> CheckLimitedResources(const PlanContext& context, UsageContext& usage_context,
                                   const std::vector<Stored>& quotas, const Json* old,
                                   const Json& object) {
  const std::vector<LimitedResource>& limits = context.admission->config().limited_resources;
  if (limits.empty() || context.info.scope() == UpdateScope::kStatus) return Done{};
  const Resource& resource = *context.info.resource;
  KUBE_ASSIGN_OR_RETURN(const Amounts usage, UsageOf(resource, object, usage_context));
  const auto enters = [&](const Stored& quota) {
    return InScope(quota.object, resource, object) && !InScope(quota.object, resource, *old);
  };
  if (old != nullptr && std::ranges::none_of(quotas, enters)) {
    KUBE_ASSIGN_OR_RETURN(const Amounts before, UsageOf(resource, *old, usage_context));
    if (!UsesMore(usage, before)) return Done{};
  }
  std::set<std::string> names;
  std::vector<std::string> scopes;
  for (const LimitedResource& limit : limits) {
    const bool is_for_it = limit.group == resource.group && limit.resource == resource.plural;
    for (const auto& [name, amount] : usage) {
      const auto matches = [&name = name](const std::string& part) { return Contains(name, part); };
      const auto covers = [&, &name = name](const Stored& quota) {
        return At(quota.object, {"status", "hard"}).contains(name) &&
               InScope(quota.object, resource, object);
      };
      if (is_for_it && !amount.is_zero() && std::ranges::any_of(limit.name_parts, matches) &&
          std::ranges::none_of(quotas, covers))
        names.insert(name);
    }
    for (const Json& scope : limit.scopes) {
      const std::string name = StringAt(scope, {"scopeName"});
      const auto covers = [&](const Stored& quota) {
        return CoversScope(quota.object, name, resource, object);
      };
      if (IsInOneScope(scope, resource, object) && std::ranges::none_of(quotas, covers)) {
        scopes.push_back(StrCat("{", name, " ", StringAt(scope, {"operator"}), " [",
                                Join(StringsOf(At(scope, {"values"})), " "), "]}"));
      }
    }
  }
  if (names.empty() && scopes.empty()) return Done{};
  return Forbidden(
      resource, Name(object),
      names.empty()
          ? StrCat("insufficient quota to match these scopes: [", Join(scopes, " "), "]")
          : StrCat("insufficient quota to consume: ", Join({names.begin(), names.end()}, ",")));
}

}  // namespace pintle::server::kube
