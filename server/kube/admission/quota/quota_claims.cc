// The quota evaluators of PersistentVolumeClaims and ResourceClaims.
#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/pod/volumes.h"
#include "object/text.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kClaimsOfClass = ".storageclass.storage.k8s.io/persistentvolumeclaims";
constexpr std::string_view kStorageOfClass = ".storageclass.storage.k8s.io/requests.storage";
constexpr std::string_view kOfDeviceClass = ".deviceclass.resource.k8s.io/devices";

// A claim that shrinks after a failed expansion keeps what has been allocated.
Result<Amounts> VolumeClaimUsage(const Json& claim, UsageContext& /*context*/) {
  Quantity size = std::max(ReadAmounts(At(claim, {"spec", "resources", "requests"}))["storage"],
                           ReadAmounts(At(claim, {"status", "allocatedResources"}))["storage"]);
  size.RoundUpToMilli();
  if (const auto fraction = static_cast<int64_t>(size.Thousandths() % 1000); fraction > 0)
    size += *Quantity::Parse(StrCat(1000 - fraction, "m"));
  Amounts usage = {{"requests.storage", size}};
  if (const std::string name = StorageClassOf(claim); !name.empty()) {
    usage[StrCat(name, kClaimsOfClass)] = Quantity::Whole(1);
    usage[StrCat(name, kStorageOfClass)] = size;
  }
  return usage;
}

std::set<std::string> AttributesClassesOf(const Json& claim) {
  return {StringAt(claim, {"spec", "volumeAttributesClassName"}),
          StringAt(claim, {"status", "currentVolumeAttributesClassName"}),
          StringAt(claim, {"status", "modifyVolumeStatus", "targetVolumeAttributesClassName"})};
}

// Of alternatives, each class counts with the most that one of them may get.
Amounts DevicesByClass(const Json& claim) {
  constexpr int64_t kAllDevices = 32;  // the most that one claim is allocated
  Amounts devices;
  for (const Json& request : At(claim, {"spec", "devices", "requests"})) {
    Json alternatives = At(request, {"firstAvailable"});
    if (alternatives.empty()) alternatives = Json::array({At(request, {"exactly"})});
    std::map<std::string, int64_t> most;
    for (const Json& each : alternatives) {
      int64_t& count = most[StringAt(each, {"deviceClassName"})];
      const Json& mode = At(each, {"allocationMode"});
      if (mode == "All") count = std::max(count, kAllDevices);
      if (mode == "ExactCount") count = std::max(count, IntAt(each, {"count"}));
    }
    for (const auto& [name, count] : most) devices[name] += Quantity::Whole(count);
  }
  return devices;
}

// The reference to the pod for whose extended resources the scheduler has made the claim, or null.
Json PodOfExtendedClaim(const Json& claim) {
  if (At(claim, {"metadata", "annotations", "resource.kubernetes.io/extended-resource-claim"}) !=
      "true")
    return nullptr;
  for (const Json& owner : At(claim, {"metadata", "ownerReferences"})) {
    if (At(owner, {"controller"}) == true && At(owner, {"kind"}) == "Pod" &&
        At(owner, {"apiVersion"}) == "v1")
      return owner;
  }
  return nullptr;
}

Result<bool> IsOldestClaimOf(const std::string& pod_uid, const Json& claim, UsageContext& context) {
  const auto age = [](const Json& each) {
    return StringAt(each, {"metadata", "creationTimestamp"}) + Name(each);
  };
  if (!context.oldest_claims) {
    std::map<std::string, std::string> by_pod;
    const auto note = [&](const Json& each) -> Result<Done> {
      std::string& known = by_pod[StringAt(PodOfExtendedClaim(each), {"uid"})];
      if (known.empty() || age(each) < known) known = age(each);
      return Done{};
    };
    const Resource& claims = *FindResource("resource.k8s.io", "v1", "resourceclaims");
    kv::KeyRange rest = CollectionRange(claims, context.name_space);
    for (bool more = true; more;) {
      KUBE_ASSIGN_OR_RETURN(more, VisitCounted(context.view, claims, rest, note));
    }
    context.oldest_claims = std::move(by_pod);
  }
  const std::string& oldest = (*context.oldest_claims)[pod_uid];
  return oldest.empty() || age(claim) <= oldest;
}

// Null: it is absent, or will never be readable, which must not stop every count.
Result<Json> ReadForUsage(const UsageContext& context, const char* group, const char* plural,
                          const std::string& name) {
  auto found =
      ReadObject(context.view, *FindResource(group, "v1", plural), {context.name_space, name});
  if (!found.ok() && found.error().lacks_key) return std::move(found).error();
  return found.ok() && *found ? std::move((*found)->object) : Json();
}

// A pod has been charged for its extended resources, which covers one claim for them.
Result<Amounts> CoveredByPod(const Json& claim, UsageContext& context) {
  const Json owner = PodOfExtendedClaim(claim);
  if (owner.is_null()) return Amounts();
  KUBE_ASSIGN_OR_RETURN(const Json pod,
                        ReadForUsage(context, "", "pods", StringAt(owner, {"name"})));
  if (pod.is_null() || Uid(pod) != StringAt(owner, {"uid"})) return Amounts();
  const Json& named = At(pod, {"status", "extendedResourceClaimStatus"});
  bool is_covered = StringAt(named, {"resourceClaimName"}) == Name(claim);
  if (named.is_null()) {
    KUBE_ASSIGN_OR_RETURN(is_covered, IsOldestClaimOf(Uid(pod), claim, context));
  }
  return is_covered ? kPodEvaluator.usage(pod, context) : Amounts();
}

Result<Amounts> DeviceClaimUsage(const Json& claim, UsageContext& context) {
  Amounts usage;
  for (const auto& [name, count] : DevicesByClass(claim)) {
    usage[StrCat(name, kOfDeviceClass)] = count;
    usage[StrCat(kDeviceClassRequests, name)] = count;
    KUBE_ASSIGN_OR_RETURN(const Json found,
                          ReadForUsage(context, "resource.k8s.io", "deviceclasses", name));
    const std::string extended = StringAt(found, {"spec", "extendedResourceName"});
    if (!extended.empty()) usage["requests." + extended] += count;
  }
  KUBE_ASSIGN_OR_RETURN(Amounts covered, CoveredByPod(claim, context));
  for (auto& [name, count] : usage) count -= Quantity(std::min(count, covered[name]));
  return usage;
}

}  // namespace

const QuotaEvaluator kVolumeClaimEvaluator = {
    .reads = "metadata.annotations spec status",
    .may_use =
        [](std::string_view name) {
          return name == "requests.storage" || name.ends_with(kClaimsOfClass) ||
                 name.ends_with(kStorageOfClass);
        },
    .usage = VolumeClaimUsage,
    .changes =
        [](const Json& old, const Json& claim, UsageContext& context) {
          return *VolumeClaimUsage(old, context) != *VolumeClaimUsage(claim, context) ||
                 AttributesClassesOf(old) != AttributesClassesOf(claim);
        },
    .is_in_scope =
        [](const Json& expression, const Json& claim) {
          return At(expression, {"scopeName"}) == "VolumeAttributesClass" &&
                 MatchesClasses(expression, AttributesClassesOf(claim));
        }};

const QuotaEvaluator kDeviceClaimEvaluator = {
    .reads =
        "metadata.annotations metadata.creationTimestamp metadata.name metadata.ownerReferences "
        "spec.devices.requests",
    .may_use =
        [](std::string_view name) {
          return name.ends_with(kOfDeviceClass) || IsExtendedRequest(name);
        },
    .usage = DeviceClaimUsage,
    .changes = [](const Json& old, const Json& claim,
                  UsageContext&) { return PodOfExtendedClaim(old) != PodOfExtendedClaim(claim); },
    .needs_recount =
        [](const Json& hard, const Json&, UsageContext&) {
          return std::ranges::any_of(ReadAmounts(hard), IsExtendedRequest,
                                     &Amounts::value_type::first);
        }};

}  // namespace pintle::server::kube
