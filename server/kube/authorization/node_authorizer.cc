#include "server/kube/authorization/node_authorizer.h"

#include <algorithm>
#include <span>

#include "absl/strings/str_replace.h"
#include "object/model/document/path.h"
#include "object/model/document/selectors.h"
#include "object/text.h"
#include "server/kube/authorization/default_policy.h"
#include "server/kube/authorization/policy_rule.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kNodeUser = "system:node:";

const PolicyRules& RulesOfNodes() {
  static const PolicyRules& rules = *new PolicyRules([] {
    for (const PolicyObject& each : DefaultPolicy()) {
      if (each.row->kind == "ClusterRole" && Name(each.object) == "system:node")
        return RulesIn(each.object);
    }
    return PolicyRules();
  }());
  return rules;
}

enum class NodeMay {
  kNever,
  kAlways,
  kIfRelated,   // in the node graph
  kIfSelected,  // by spec.nodeName
  kIfEither,
  kIfNamesake,  // the object has the node's name
};

// The first rule that matches decides. Other resources are left to the role system:node.
struct NodeRule {
  std::string_view resources, subresource, verbs;  // "*": any
  NodeMay may;
  const char* denial = "";
};

std::span<const NodeRule> NodeRules() {
  using enum NodeMay;
  constexpr std::string_view kSingle =
      "persistentvolumeclaims persistentvolumes resourceclaims.resource.k8s.io "
      "volumeattachments.storage.k8s.io";
  constexpr std::string_view kLease = "leases.coordination.k8s.io";
  constexpr std::string_view kCsiNode = "csinodes.storage.k8s.io";
  constexpr std::string_view kSlice = "resourceslices.resource.k8s.io";
  constexpr std::string_view kPodRequest = "podcertificaterequests.certificates.k8s.io";
  static constexpr NodeRule kNodeRules[] = {
      {kLease, "*", "get update patch delete", kIfNamesake,
       "can only access node lease with the same name as the requesting node"},
      {kLease, "*", "create", kAlways},
      {kLease, "*", "*", kNever, "can only get, create, update, patch, or delete a node lease"},
      {"nodes pods", "status", "update patch", kAlways},
      {"nodes", "", "create update patch", kAlways},
      {"nodes", "", "get list watch", kIfNamesake,
       "node '$node' cannot read $name, only its own Node object"},
      {"pods", "", "get", kIfRelated},
      {"pods", "", "list watch", kIfEither,
       "can only list/watch pods with spec.nodeName field selector"},
      {"pods", "", "create delete", kAlways},
      {"pods", "eviction", "create", kAlways},
      {"nodes pods", "*", "*", kNever},
      {"secrets configmaps", "", "get list watch", kIfRelated},
      {"secrets configmaps", "*", "get list watch", kNever, "cannot read subresource"},
      {"secrets configmaps", "*", "*", kNever, "can only read resources of this type"},
      {"persistentvolumeclaims", "status", "update patch", kIfRelated},
      {"persistentvolumeclaims", "status", "*", kNever, "can only get/update/patch this type"},
      {kSingle, "", "get", kIfRelated},
      {kSingle, "*", "get", kNever, "cannot get subresource"},
      {kSingle, "*", "*", kNever, "can only get individual resources of this type"},
      {"serviceaccounts", "", "get", kIfRelated},
      {"serviceaccounts", "token", "create", kIfRelated},
      {"serviceaccounts", "*", "create", kNever,
       "can only create token subresource of serviceaccount"},
      {"serviceaccounts", "*", "*", kNever,
       "can only create tokens for individual service accounts"},
      {kCsiNode, "", "get update patch delete", kIfNamesake,
       "can only access CSINode with the same name as the requesting node"},
      {kCsiNode, "", "create", kAlways},
      {kCsiNode, "*", "get create update patch delete", kNever,
       "cannot authorize CSINode subresources"},
      {kCsiNode, "*", "*", kNever, "can only get, create, update, patch, or delete a CSINode"},
      {kSlice, "", "create", kAlways},
      {kSlice, "", "get update patch delete", kIfRelated},
      {kSlice, "", "list watch deletecollection", kIfSelected,
       "can only list/watch/deletecollection resourceslices with nodeName field selector"},
      {kSlice, "", "*", kNever,
       "only the following verbs are allowed for a ResourceSlice: get, watch, list, create, "
       "update, patch, delete, deletecollection"},
      {kSlice, "*", "*", kNever, "cannot authorize ResourceSlice subresources"},
      {kPodRequest, "", "create", kAlways},
      {kPodRequest, "", "get", kIfRelated},
      {kPodRequest, "", "list watch", kIfSelected,
       "can only list/watch podcertificaterequests with nodeName field selector"},
      {kPodRequest, "", "*", kNever, "nodes may not $verb podcertificaterequests"},
      {kPodRequest, "*", "*", kNever,
       "nodes may not access the status subresource of PodCertificateRequests"},
  };
  return kNodeRules;
}

// `words` are separated by spaces.
bool CoversWord(std::string_view words, std::string_view word) {
  if (words == "*" || words == word) return true;
  for (size_t at = 0; at < words.size();) {
    const size_t end = std::min(words.find(' ', at), words.size());
    if (words.substr(at, end - at) == word) return true;
    at = end + 1;
  }
  return false;
}

const NodeRule* FindNodeRule(const Attributes& wanted) {
  const Resource* resource = FindResource(wanted.group, "v1", wanted.resource);
  if (resource == nullptr) return nullptr;
  const std::string name = resource->qualified();
  for (const NodeRule& rule : NodeRules()) {
    if (CoversWord(rule.resources, name) && CoversWord(rule.subresource, wanted.subresource) &&
        CoversWord(rule.verbs, wanted.verb))
      return &rule;
  }
  return nullptr;
}

bool SelectsNode(const Attributes& wanted, const std::string& node) {
  if (wanted.selectors == nullptr) return false;
  for (const Json& each : wanted.selectors->field_requirements) {
    if (At(each, {"key"}) == "spec.nodeName" && At(each, {"operator"}) == "In" &&
        At(each, {"values"}) == Json::array({node}))
      return true;
  }
  const auto terms = FieldSelector::ParseTerms(wanted.selectors->fields);
  return terms.ok() && std::ranges::any_of(*terms, [&](const FieldSelector::Term& term) {
           return term.path == "spec.nodeName" && term.equal && term.value == node;
         });
}

}  // namespace

std::optional<std::string> NodeOf(const User& user) {
  if (!user.name.starts_with(kNodeUser) || !user.InGroup("system:nodes")) return std::nullopt;
  return user.name.substr(kNodeUser.size());
}

Decision NodeAuthorizer::Authorize(const Attributes& wanted) {
  using enum NodeMay;
  const std::optional<std::string> node = NodeOf(*wanted.user);
  if (!node) return {};
  if (node->empty()) return {.reason = "unknown node for user " + Quoted(wanted.user->name)};
  const NodeRule* rule = FindNodeRule(wanted);
  const auto allows = [&](const PolicyRule& each) { return Allows(each, wanted); };
  if (rule == nullptr) return {.allowed = std::ranges::any_of(RulesOfNodes(), allows)};
  const NodeMay may = rule->may;
  if (may != kNever && wanted.resource == "leases" && wanted.name_space != "kube-node-lease")
    return {.reason = "can only access leases in the \"kube-node-lease\" system namespace"};
  if (may == kAlways || (may == kIfNamesake && wanted.name == *node) ||
      ((may == kIfSelected || may == kIfEither) && SelectsNode(wanted, *node)))
    return {.allowed = true};
  if (may != kIfRelated && (may != kIfEither || wanted.name.empty())) {
    const std::string name = wanted.name.empty() ? "all nodes" : StrCat("'", wanted.name, "'");
    return {.reason = absl::StrReplaceAll(
                rule->denial, {{"$node", *node}, {"$name", name}, {"$verb", wanted.verb}})};
  }
  if (wanted.name_space.empty() &&
      (wanted.resource == "secrets" || wanted.resource == "configmaps"))
    return {.reason = "can only read namespaced object of this type"};
  if (wanted.name.empty()) return {.reason = "No Object name found"};
  if (SearchNodeGraph(store_, indexes_, *node, wanted).is_related) return {.allowed = true};
  return {.reason = StrCat("no relationship found between node '", *node, "' and this object")};
}

}  // namespace pintle::server::kube
