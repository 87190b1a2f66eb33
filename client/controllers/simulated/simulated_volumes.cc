#include "client/controllers/simulated/simulated_volumes.h"

#include <utility>
#include <vector>

#include "client/controllers/simulated/simulated_objects.h"
#include "client/controllers/simulated/volume_binding.h"

namespace pintle::client::controllers {
namespace {

// A manifest may hold a claim and its volume, in either order, and their watches are not in step.
constexpr absl::Duration kWaitForExistingVolume = absl::Seconds(1);

constexpr char kByClaim[] = "claim";
constexpr char kByBinding[] = "binding";
constexpr char kByRealness[] = "realness";
constexpr char kUnbound[] = "unbound";  // no claim has this key
constexpr char kReal[] = "real";

std::vector<std::string> ClaimKeysOfPod(const Json& pod) {
  std::vector<std::string> keys;
  for (const Json& volume : Array(pod, "spec.volumes")) {
    std::string name(Str(volume, "persistentVolumeClaim.claimName"));
    if (volume.contains("ephemeral"))
      name.append(Name(pod)).append("-").append(Str(volume, "name"));
    if (!name.empty()) keys.push_back(MakeKey(Namespace(pod), name));
  }
  return keys;
}

std::string ClaimKeyOfVolume(const Json& volume) {
  const Json& reference = At(volume, "spec.claimRef");
  if (reference.is_null()) return kUnbound;
  return std::string(Str(reference, "namespace")).append("/").append(Str(reference, "name"));
}

bool IsRealNode(const Json& node) { return Annotation(node, kSimulatedAnnotation) != "true"; }

}  // namespace

SimulatedVolumes::SimulatedVolumes(Context context)
    : Controller(context, "simulated-volumes", 4),
      claims_(context.informers.Of(PersistentVolumeClaims())),
      volumes_(context.informers.Of(PersistentVolumes())),
      classes_(context.informers.Of(StorageClasses())),
      pods_(context.informers.Of(Pods())),
      nodes_(context.informers.Of(Nodes())) {
  using Values = std::vector<std::string>;
  claims_.AddIndex(kByBinding, [](const Json& claim) {
    return Str(claim, "status.phase") == "Bound" ? Values() : Values{kUnbound};
  });
  volumes_.AddIndex(kByClaim, [](const Json& volume) { return Values{ClaimKeyOfVolume(volume)}; });
  pods_.AddIndex(kByClaim, ClaimKeysOfPod);
  nodes_.AddIndex(kByRealness,
                  [](const Json& node) { return IsRealNode(node) ? Values{kReal} : Values(); });
  Read(claims_, Each([this](const ObjectPtr& claim) { OnClaim(claim); }));
  Read(volumes_, Each([this](const ObjectPtr& volume) { OnVolume(volume); }));
  Read(classes_, Each([this](const ObjectPtr&) { EnqueueUnboundClaims(); }));
  Read(pods_, Each([this](const ObjectPtr& pod) {
         for (const std::string& key : ClaimKeysOfPod(*pod)) queue().Add(key);
       }));
  InformerHandler nodes;
  nodes.on_delete = [this](const ObjectPtr& node) {
    if (IsRealNode(*node)) EnqueueAll();
  };
  nodes.on_update = [this](const ObjectPtr& before, const ObjectPtr& node) {
    if (IsRealNode(*before) && !IsRealNode(*node)) EnqueueAll();
  };
  Read(nodes_, std::move(nodes));
}

void SimulatedVolumes::EnqueueAll() {
  for (const auto& [key, claim] : claims_.objects()) queue().Add(key);
  for (const auto& [name, volume] : volumes_.objects()) queue().Add(name);
}

void SimulatedVolumes::EnqueueUnboundClaims() {
  for (const ObjectPtr& claim : claims_.ByIndex(kByBinding, kUnbound)) queue().Add(KeyOf(*claim));
}

void SimulatedVolumes::OnClaim(const ObjectPtr& claim) {
  queue().Add(KeyOf(*claim));
  for (const ObjectPtr& volume : volumes_.ByIndex(kByClaim, KeyOf(*claim)))
    queue().Add(KeyOf(*volume));
}

void SimulatedVolumes::OnVolume(const ObjectPtr& volume) {
  queue().Add(KeyOf(*volume));
  const std::string claim = ClaimKeyOfVolume(*volume);
  if (claim == kUnbound) return EnqueueUnboundClaims();
  queue().Add(claim);
}

bool SimulatedVolumes::HasRealNodes() const { return !nodes_.ByIndex(kByRealness, kReal).empty(); }

Plan SimulatedVolumes::Sync(const std::string& key) {
  return key.find('/') == std::string::npos ? SyncVolume(key) : SyncClaim(key);
}

Plan SimulatedVolumes::SyncClaim(const std::string& key) {
  ClaimView view{.claim = claims_.Get(key)};
  if (view.claim == nullptr || HasRealNodes()) {
    provision_at_.erase(key);
    return {};
  }
  view.storage_class = classes_.Get(std::string(Str(*view.claim, "spec.storageClassName")));
  view.pods = pods_.ByIndex(kByClaim, key);
  const std::string volume_name(Str(*view.claim, "spec.volumeName"));
  if (!volume_name.empty()) {
    provision_at_.erase(key);
    if (ObjectPtr volume = volumes_.Get(volume_name)) view.volumes.push_back(std::move(volume));
    return ReconcileClaim(view);
  }
  view.volumes = volumes_.ByIndex(kByClaim, key);
  for (ObjectPtr& volume : volumes_.ByIndex(kByClaim, kUnbound))
    view.volumes.push_back(std::move(volume));
  const absl::Time now = context().loop.monotonic_now();
  const absl::Time at = provision_at_.emplace(key, now + kWaitForExistingVolume).first->second;
  view.may_provision = at <= now;
  Plan plan = ReconcileClaim(view);
  if (!view.may_provision) plan.RequeueAfter(at - now);
  return plan;
}

Plan SimulatedVolumes::SyncVolume(const std::string& name) {
  const ObjectPtr volume = volumes_.Get(name);
  if (volume == nullptr || (HasRealNodes() && !IsSimulatedVolume(*volume))) return {};
  return ReconcileVolume(volume, claims_.Get(ClaimKeyOfVolume(*volume)));
}

}  // namespace pintle::client::controllers
