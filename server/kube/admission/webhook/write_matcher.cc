#include "server/kube/admission/webhook/write_matcher.h"

#include <algorithm>

#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

bool HasWordOrStar(const Json& list, std::string_view word) {
  return std::any_of(list.begin(), list.end(),
                     [&](const Json& each) { return each == "*" || each == word; });
}

// "pods", "pods/status", "pods/*", "*" (without subresources), "*/*", "*/status".
bool NamesResource(const Json& rule, std::string_view plural, std::string_view subresource) {
  const Json& names = At(rule, {"resources"});
  return std::any_of(names.begin(), names.end(), [&](const Json& each) {
    const std::string name = each.get<std::string>();
    const size_t slash = name.find('/');
    const std::string wanted = name.substr(0, slash);
    const std::string part = slash == std::string::npos ? "" : name.substr(slash + 1);
    return (wanted == "*" || wanted == plural) && (part == "*" || part == subresource);
  });
}

bool HasScope(const Json& rule, bool namespaced) {
  const std::string scope = StringAt(rule, {"scope"});
  return scope.empty() || scope == "*" || (scope == "Namespaced") == namespaced;
}

// Without a name, as a create has that is to be given one, it is nobody's of a list.
bool HasName(const Json& rule, const std::string& name) {
  const Json& names = At(rule, {"resourceNames"});
  return names.empty() || std::find(names.begin(), names.end(), name) != names.end();
}

// `operation`: empty: any.
bool RulesName(const Json& rules, bool any_version, const Resource& resource,
               std::string_view subresource, std::string_view operation, const std::string* name) {
  return std::any_of(rules.begin(), rules.end(), [&](const Json& rule) {
    return (operation.empty() || HasWordOrStar(At(rule, {"operations"}), operation)) &&
           HasWordOrStar(At(rule, {"apiGroups"}), resource.group) &&
           (any_version || HasWordOrStar(At(rule, {"apiVersions"}), resource.version)) &&
           NamesResource(rule, resource.plural, subresource) &&
           HasScope(rule, resource.namespaced) && (name == nullptr || HasName(rule, *name));
  });
}

}  // namespace

std::string_view OperationName(Operation operation) {
  switch (operation) {
    case Operation::kCreate:
      return "CREATE";
    case Operation::kUpdate:
      return "UPDATE";
    case Operation::kDelete:
      return "DELETE";
  }
  return "";
}

WriteMatcher WriteMatcher::OfWebhook(const Json& webhook) {
  WriteMatcher matcher = OfMatchResources(webhook);
  matcher.rules = At(webhook, {"rules"});
  matcher.needs_rules = true;
  return matcher;
}

WriteMatcher WriteMatcher::OfMatchResources(const Json& match) {
  WriteMatcher matcher;
  matcher.rules = At(match, {"resourceRules"});
  matcher.excluded = At(match, {"excludeResourceRules"});
  matcher.namespace_selector = At(match, {"namespaceSelector"});
  matcher.object_selector = At(match, {"objectSelector"});
  matcher.wants_other_versions = StringAt(match, {"matchPolicy"}) != "Exact";
  matcher.needs_rules = false;
  return matcher;
}

bool WriteMatcher::MayWant(const Resource& resource, std::string_view subresource) const {
  if (!needs_rules && rules.empty()) return true;
  return RulesName(rules, wants_other_versions, resource, subresource, {}, nullptr);
}

bool WriteMatcher::Wants(const HookedWrite& write, const Json& namespace_labels) const {
  const std::string_view operation = OperationName(write.operation());
  const auto are_for = [&](const Json& some) {
    return RulesName(some, wants_other_versions, *write.resource, write.subresource, operation,
                     &write.name);
  };
  if (are_for(excluded)) return false;
  if (!(rules.empty() && !needs_rules) && !are_for(rules)) return false;
  const auto fits = [this](const Json& object) {
    return !object.is_null() &&
           SelectorMatches(object_selector, At(object, {"metadata", "labels"}));
  };
  if (!fits(write.object) && !fits(write.old_object)) return false;
  const bool is_namespace = write.resource->group.empty() && write.resource->plural == "namespaces";
  if (is_namespace) {
    const Json& self = write.object.is_null() ? write.old_object : write.object;
    return SelectorMatches(namespace_selector, At(self, {"metadata", "labels"}));
  }
  return !write.resource->namespaced || SelectorMatches(namespace_selector, namespace_labels);
}

}  // namespace pintle::server::kube
