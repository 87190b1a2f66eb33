#include "server/kube/authorization/node_authorizer.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/default_policy.h"
#include "server/kube/authorization/policy_rule.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/stored_form.h"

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

bool IsOneOf(std::string_view text, std::initializer_list<std::string_view> all) {
  return std::find(all.begin(), all.end(), text) != all.end();
}

Decision Refused(std::string reason) { return {.reason = std::move(reason)}; }

}  // namespace

std::string NodeOf(const User& user) {
  if (!user.name.starts_with(kNodeUser) || !user.InGroup("system:nodes")) return {};
  return user.name.substr(kNodeUser.size());
}

bool NeedsPodIndex(const Attributes& wanted) {
  return !wanted.name.empty() &&
         IsOneOf(wanted.resource, {"configmaps", "persistentvolumeclaims", "persistentvolumes",
                                   "resourceclaims", "secrets", "serviceaccounts"}) &&
         !NodeOf(*wanted.user).empty();
}

Decision NodeAuthorizer::Authorize(const std::string& node, const Attributes& wanted) {
  const PolicyRules& rules = RulesOfNodes();
  const bool may_any = std::any_of(rules.begin(), rules.end(),
                                   [&](const PolicyRule& rule) { return Allows(rule, wanted); });
  // Drivers on the node manage its slices; the role system:node does not list that.
  const bool is_slice =
      wanted.group == "resource.k8s.io" && wanted.resource == "resourceslices" &&
      wanted.subresource.empty() &&
      IsOneOf(wanted.verb, {"create", "get", "list", "watch", "update", "patch", "delete"});
  if (!may_any && !is_slice) return {};
  const std::string& kind = wanted.resource;
  // What there is on creation is looked at as it is written (admission/node_restriction.cc).
  const bool creates = wanted.verb == "create" && wanted.subresource.empty();
  if (IsOneOf(kind, {"nodes", "leases", "csinodes"})) {
    if (kind == "leases" && wanted.name_space != "kube-node-lease")
      return Refused("can only access leases in the \"kube-node-lease\" system namespace");
    return creates ? Decision{.allowed = true} : ItsOwn(node, wanted);
  }
  if (!creates &&
      IsOneOf(kind, {"configmaps", "persistentvolumeclaims", "persistentvolumes",
                     "podcertificaterequests", "pods", "resourceclaims", "resourceslices",
                     "secrets", "serviceaccounts", "volumeattachments"}))
    return OfItsPods(node, wanted);
  return {.allowed = true};
}

Decision NodeAuthorizer::ItsOwn(const std::string& node, const Attributes& wanted) const {
  if (wanted.name == node) return {.allowed = true};
  if (wanted.resource == "leases")
    return Refused("can only access node lease with the same name as the requesting node");
  if (wanted.resource == "csinodes")
    return Refused("can only access CSINode with the same name as the requesting node");
  if (wanted.name.empty())
    return Refused(StrCat("node '", node, "' cannot read all nodes, only its own Node object"));
  return Refused(
      StrCat("node '", node, "' cannot read '", wanted.name, "', only its own Node object"));
}

Decision NodeAuthorizer::OfItsPods(const std::string& node, const Attributes& wanted) {
  const bool is_of_node =
      IsOneOf(wanted.resource, {"podcertificaterequests", "pods", "resourceslices"});
  if (wanted.name.empty() && is_of_node && wanted.node == node) return {.allowed = true};
  if (wanted.name.empty() && is_of_node)
    return Refused(
        StrCat("can only list/watch ", wanted.resource, " with spec.nodeName field selector"));
  if (wanted.name.empty()) return Refused("No Object name found");
  if (IsRelated(node, wanted)) return {.allowed = true};
  return Refused(StrCat("no relationship found between node '", node, "' and this object"));
}

bool NodeAuthorizer::IsRelated(const std::string& node, const Attributes& wanted) {
  const std::string place = StrCat(wanted.name_space, "/", wanted.name);
  if (IsOneOf(wanted.resource, {"podcertificaterequests", "resourceslices", "volumeattachments"})) {
    const Json object =
        Read(wanted.group.c_str(), wanted.resource.c_str(), wanted.name_space, wanted.name);
    return StringAt(object, {"spec", "nodeName"}) == node;
  }
  if (wanted.resource == "persistentvolumes") {
    const Json volume = Read("", "persistentvolumes", "", wanted.name);
    const std::string claim = StrCat(StringAt(volume, {"spec", "claimRef", "namespace"}), "/",
                                     StringAt(volume, {"spec", "claimRef", "name"}));
    return pods_.Uses(node, StrCat("persistentvolumeclaims/", claim));
  }
  if (pods_.Uses(node, StrCat(wanted.resource, "/", place))) return true;
  return wanted.resource == "secrets" && IsSecretOfVolume(node, place);
}

// Drivers get secrets that no pod names: its volumes do.
bool NodeAuthorizer::IsSecretOfVolume(const std::string& node, const std::string& secret) {
  const std::vector<std::string> claims = pods_.ClaimsOf(node);
  return std::any_of(claims.begin(), claims.end(), [&](const std::string& claim) {
    const size_t slash = claim.find('/');
    const std::string name_space = claim.substr(0, slash);
    const Json found = Read("", "persistentvolumeclaims", name_space, claim.substr(slash + 1));
    const std::string volume = StringAt(found, {"spec", "volumeName"});
    if (volume.empty()) return false;
    const Json spec = At(Read("", "persistentvolumes", "", volume), {"spec"});
    const bool is_its_volume = StringAt(spec, {"claimRef", "namespace"}) == name_space &&
                               StringAt(spec, {"claimRef", "name"}) == claim.substr(slash + 1);
    const std::vector<std::string> secrets = SecretsOfPersistentVolume(spec, name_space);
    return is_its_volume && std::find(secrets.begin(), secrets.end(), secret) != secrets.end();
  });
}

Json NodeAuthorizer::Read(const char* group, const char* plural, const std::string& name_space,
                          const std::string& name) const {
  const Resource& row = *FindResource(group, "v1", plural);
  const Result<std::optional<Stored>> found = ReadObject(store_.view(), row, {name_space, name});
  if (!found.ok() && found.error().lacks_key) store_.NoteBlindVerdict();
  return found.ok() && *found ? (*found)->object : Json();
}

}  // namespace pintle::server::kube
