#include "server/kube/allocator/service_families.h"

#include <algorithm>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/core/service_network.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kSingle = "SingleStack";
constexpr const char* kRequireDual = "RequireDualStack";

std::string Policy(const Json& spec) { return StringAt(spec, {"ipFamilyPolicy"}); }
std::string FamilyOf(const std::string& ip) { return Contains(ip, ":") ? "IPv6" : "IPv4"; }

// Without a selector its endpoints are somebody else's, and may be of any family.
bool IsHeadlessWithoutSelector(const Json& spec) {
  return StringAt(spec, {"clusterIP"}) == "None" && At(spec, {"selector"}).empty();
}

// Such a service is neither given a family nor robbed of one when the cluster changes.
bool StaysAsItIs(const Json& spec, const Json* old) {
  if (old == nullptr || Policy(spec) != "PreferDualStack") return false;
  const Json& before = At(*old, {"spec"});
  return Policy(before) == Policy(spec) && At(before, {"clusterIPs"}) == At(spec, {"clusterIPs"}) &&
         At(before, {"ipFamilies"}) == At(spec, {"ipFamilies"});
}

void SettlePolicy(Json& spec, const Json* old) {
  if (!Policy(spec).empty()) return;
  const std::string before = old == nullptr ? "" : Policy(At(*old, {"spec"}));
  if (!before.empty()) {
    spec["ipFamilyPolicy"] = before;
  } else {
    spec["ipFamilyPolicy"] = IsHeadlessWithoutSelector(spec) ? kRequireDual : kSingle;
  }
}

// Single is said clearly enough by the policy alone; giving up the second of two needs it said.
void FollowPolicy(Json& spec, const Json* old, FieldErrors& errors) {
  const struct {
    const char* field;
    const char* what;
    const char* released;
  } kLists[] = {{"clusterIPs", "cluster IPs", "cluster IP"},
                {"ipFamilies", "IP families", "IP family"}};
  for (const auto& list : kLists) {
    const Json& before = old == nullptr ? Json() : At(*old, {"spec", list.field});
    const bool same = before == At(spec, {list.field});
    const size_t size = At(spec, {list.field}).size();
    if (Policy(spec) != kSingle) {
      if (size < before.size() && size > 0)
        AddInvalid(errors, "spec.ipFamilyPolicy", Policy(spec),
                   StrCat("must be 'SingleStack' to release the secondary ", list.released));
    } else if (size > 1 && same) {
      spec[list.field] = Json::array({spec[list.field][0]});
    } else if (size > 1) {
      AddInvalid(errors, "spec.ipFamilyPolicy", Policy(spec),
                 StrCat("must be 'RequireDualStack' or 'PreferDualStack' when multiple ", list.what,
                        " are specified"));
    }
  }
}

// Families that the addresses tell.
void InferFamilies(Json& spec, const Json& configured, FieldErrors& errors) {
  const Json ips = At(spec, {"clusterIPs"});
  for (size_t i = At(spec, {"ipFamilies"}).size(); i < ips.size() && ips[i] != "None"; ++i) {
    const std::string family = FamilyOf(ips[i].get<std::string>());
    if (std::count(configured.begin(), configured.end(), Json(family)) > 0) {
      spec["ipFamilies"].push_back(family);
    } else {
      AddInvalid(errors, Indexed("spec.clusterIPs", i), ips,
                 StrCat(family, " is not configured on this cluster"));
    }
  }
}

void FillFamilies(Json& spec, const Json& configured) {
  Json& families = spec["ipFamilies"];
  if (families.empty()) families = Json::array({configured.front()});
  const bool may_have_both = configured.size() == 2 || IsHeadlessWithoutSelector(spec);
  if (may_have_both && families.size() < 2 && Policy(spec) != kSingle)
    families.push_back(families[0] == "IPv4" ? "IPv6" : "IPv4");
}

void CheckFamilies(const Json& spec, const Json& configured, FieldErrors& errors) {
  if (Policy(spec) == kRequireDual && configured.size() < 2)
    AddInvalid(errors, "spec.ipFamilyPolicy", kRequireDual,
               "this cluster is not configured for dual-stack services");
  const Json& families = At(spec, {"ipFamilies"});
  for (size_t i = 0; i < families.size(); ++i) {
    if (std::count(configured.begin(), configured.end(), families[i]) == 0)
      AddInvalid(errors, Indexed("spec.ipFamilies", i), families[i],
                 "not configured on this cluster");
  }
}

}  // namespace

Result<Done> SettleIpFamilies(Json& service, const Json* old, const std::vector<IpPrefix>& ranges) {
  Json& spec = service["spec"];
  if (StringAt(spec, {"type"}) == "ExternalName" || StaysAsItIs(spec, old)) return Done{};
  FieldErrors errors;
  ValidateServiceIpFields(service, old, errors);
  if (!errors.empty()) return InvalidKind("", "Service", Name(service), errors);
  SettlePolicy(spec, old);
  FollowPolicy(spec, old, errors);
  Json configured = Json::array();
  for (const IpPrefix& range : ranges) configured.push_back(range.address.is_v6 ? "IPv6" : "IPv4");
  InferFamilies(spec, configured, errors);
  if (errors.empty() && !IsHeadlessWithoutSelector(spec)) CheckFamilies(spec, configured, errors);
  if (!errors.empty()) return InvalidKind("", "Service", Name(service), errors);
  FillFamilies(spec, configured);
  return Done{};
}

}  // namespace pintle::server::kube
