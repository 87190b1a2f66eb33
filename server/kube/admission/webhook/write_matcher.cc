#include "server/kube/admission/webhook/write_matcher.h"

#include <algorithm>

#include "object/json_selectors.h"
#include "object/model/document/path.h"

namespace pintle::server::kube {
namespace {

bool HasWordOrStar(const Json& list, std::string_view word) {
  return std::any_of(list.begin(), list.end(), [&](const Json& each) {
    const auto* text = each.get_ptr<const std::string*>();
    return text != nullptr && (*text == "*" || *text == word);
  });
}

// "pods", "pods/status", "pods/*", "*" (without subresources), "*/*", "*/status".
bool NamesResource(const Json& rule, std::string_view plural, std::string_view subresource) {
  const Json& names = At(rule, {"resources"});
  return std::any_of(names.begin(), names.end(), [&](const Json& each) {
    const std::string_view name = each.get_ref<const std::string&>();
    const size_t slash = name.find('/');
    const std::string_view wanted = name.substr(0, slash);
    const std::string_view part = slash == std::string::npos ? "" : name.substr(slash + 1);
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

bool NamesVersion(const Json& rule, const MatchedVersion& version) {
  return HasWordOrStar(At(rule, {"apiGroups"}), version.row->group) &&
         HasWordOrStar(At(rule, {"apiVersions"}), version.version);
}

// A rule for the request's own version comes before any for an equivalent one. `request`: null: any
// operation and name.
std::optional<MatchedVersion> MatchRules(const Json& rules, bool equivalent,
                                         const RequestInfo& info, const AdmissionRequest* request) {
  const MatchedVersion own{info.resource, info.resource->version};
  std::vector<const Json*> for_other_versions;
  for (const Json& rule : rules) {
    if (!NamesResource(rule, info.resource->plural, info.subresource_name()) ||
        !HasScope(rule, info.resource->namespaced))
      continue;
    if (request != nullptr &&
        !(HasWordOrStar(At(rule, {"operations"}), OperationName(request->operation)) &&
          HasName(rule, request->name())))
      continue;
    if (NamesVersion(rule, own)) return own;
    if (equivalent) for_other_versions.push_back(&rule);
  }
  for (const Json* rule : for_other_versions) {
    for (MatchedVersion& version : EquivalentVersions(info)) {
      if (NamesVersion(*rule, version)) return std::move(version);
    }
  }
  return std::nullopt;
}

Result<bool> MatchesNamespace(const Json& selector, AdmissionRequest& request) {
  const RequestInfo& info = request.context.info;
  if (selector.empty()) return true;
  const Json* name_space = &request.namespace_object;
  if (info.resource->namespaced) {
    KUBE_RETURN_IF_ERROR(DecodeNamespace(request));
  } else if (info.resource->qualified() == "namespaces") {
    const bool may_set_labels = info.subresource == nullptr && !request.object.is_null();
    name_space = may_set_labels ? &request.object : request.old;
  } else {
    return true;
  }
  return SelectorMatches(selector, At(*name_space, {"metadata", "labels"}));
}

}  // namespace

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

bool WriteMatcher::MayMatch(const RequestInfo& info) const {
  if (!needs_rules && rules.empty()) return true;
  return MatchRules(rules, wants_other_versions, info, nullptr).has_value();
}

Result<std::optional<MatchedVersion>> WriteMatcher::Match(AdmissionRequest& request) const {
  const RequestInfo& info = request.context.info;
  const std::optional<MatchedVersion> none;
  if (MatchRules(excluded, wants_other_versions, info, &request)) return none;
  std::optional<MatchedVersion> matched = MatchedVersion{info.resource, info.resource->version};
  if (needs_rules || !rules.empty())
    matched = MatchRules(rules, wants_other_versions, info, &request);
  if (!matched) return none;
  const auto selected = [this](const Json* object) {
    return object != nullptr && !object->is_null() &&
           SelectorMatches(object_selector, At(*object, {"metadata", "labels"}));
  };
  // The options of a connect have no metadata, so not even DoesNotExist selects them.
  if (request.operation == Operation::kConnect && !object_selector.empty()) return none;
  if (!selected(&request.object) && !selected(request.old)) return none;
  KUBE_ASSIGN_OR_RETURN(const bool in_namespace, MatchesNamespace(namespace_selector, request));
  return in_namespace ? matched : none;
}

}  // namespace pintle::server::kube
