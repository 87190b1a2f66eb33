#include "client/controllers/endpoints/endpoints.h"

#include <utility>

#include "client/controllers/endpoints/endpoints_reconcile.h"
#include "client/controllers/endpoints/slices_reconcile.h"
#include "object/json_selectors.h"

namespace pintle::client::controllers {
namespace {

constexpr const char* kByService = "service";

std::vector<std::string> ServiceOf(const Json& slice) {
  return {MakeKey(Namespace(slice), Label(slice, kServiceNameLabel))};
}

// One that is but a name elsewhere has no addresses here, whatever it selects.
bool Selects(const Json& service) {
  const Json& selector = At(service, "spec.selector");
  return selector.is_object() && !selector.empty() && Str(service, "spec.type") != "ExternalName";
}

}  // namespace

EndpointsController::EndpointsController(Context context)
    : Controller(context, "endpoint", kManyWorkers),
      services_(context.informers.Of(Services())),
      pods_(context.informers.Of(Pods())),
      nodes_(context.informers.Of(Nodes())),
      endpoints_(context.informers.Of(EndpointsType())),
      slices_(context.informers.Of(EndpointSlices())) {
  slices_.AddIndex(kByService, ServiceOf);
  ReadPrimary(services_);
  Read(pods_, Each([this](const ObjectPtr& pod) { EnqueueForPod(pod); }));
  Read(nodes_, {});
  // Somebody else may change or delete what we wrote, or write what we mirror.
  InformerHandler endpoints;
  const auto look = [this](const ObjectPtr& object) {
    if (services_.Get(KeyOf(*object)) != nullptr) queue().Add(KeyOf(*object));
  };
  endpoints.on_add = look;
  endpoints.on_update = [look](const ObjectPtr&, const ObjectPtr& object) { look(object); };
  endpoints.on_delete = [this](const ObjectPtr& object) { queue().Add(KeyOf(*object)); };
  Read(endpoints_, std::move(endpoints));
  Read(slices_, Each([this](const ObjectPtr& slice) {
         const std::string key = ServiceOf(*slice).front();
         if (services_.Get(key) != nullptr) queue().Add(key);
       }));
}

// Endpoints whose Service went while nobody looked. The pod and service informers have synced by
// now.
void EndpointsController::OnStarted() {
  for (const auto& [key, object] : endpoints_.objects()) {
    const bool elects = !Annotation(*object, "control-plane.alpha.kubernetes.io/leader").empty();
    if (services_.Get(key) == nullptr && !elects) queue().Add(key);
  }
}

void EndpointsController::EnqueueForPod(const ObjectPtr& pod) {
  for (const ObjectPtr& service : services_.InNamespace(Namespace(*pod))) {
    if (Selects(*service) &&
        MatchesMap(At(*service, "spec.selector"), At(*pod, "metadata.labels"))) {
      queue().Add(KeyOf(*service));
    }
  }
}

std::vector<ObjectPtr> EndpointsController::SelectedBy(const Json& service) const {
  std::vector<ObjectPtr> selected = pods_.InNamespace(Namespace(service));
  std::erase_if(selected, [&](const ObjectPtr& pod) {
    return !MatchesMap(At(service, "spec.selector"), At(*pod, "metadata.labels"));
  });
  return selected;
}

std::vector<ObjectPtr> EndpointsController::SlicesOf(const std::string& key,
                                                     const char* manager) const {
  std::vector<ObjectPtr> slices = slices_.ByIndex(kByService, key);
  std::erase_if(slices, [manager](const ObjectPtr& slice) {
    return Label(*slice, kManagedByLabel) != manager || Deleting(*slice);
  });
  return slices;
}

std::string EndpointsController::ZoneOf(std::string_view node) const {
  const ObjectPtr found = nodes_.Get(std::string(node));
  return found == nullptr ? "" : std::string(Label(*found, "topology.kubernetes.io/zone"));
}

Plan EndpointsController::Sync(const std::string& key) {
  Plan plan;
  const ObjectPtr service = services_.Get(key);
  const ObjectPtr current = endpoints_.Get(key);
  if (service == nullptr) {
    if (current == nullptr) return plan;
    Action action;
    action.request = DeleteObject(EndpointsType(), Namespace(*current), Name(*current),
                                  {.uid = std::string(Uid(*current))});
    action.tolerated = {404, 409};
    plan.actions.push_back(std::move(action));
  } else if (!Deleting(*service) && Selects(*service)) {
    Follow(service, current, plan);
  } else if (!Deleting(*service) && current != nullptr && IsMirrored(*current) &&
             At(*service, "spec.selector").empty()) {
    plan.actions = ReconcileSlices(SlicesFromEndpoints(*current), SlicesOf(key, kMirrorManager));
  }
  return plan;
}

// Brings both in line with the pods that the Service selects.
void EndpointsController::Follow(const ObjectPtr& service, const ObjectPtr& endpoints, Plan& plan) {
  const std::vector<ObjectPtr> selected = SelectedBy(*service);
  const auto zone_of = [this](std::string_view node) { return ZoneOf(node); };
  plan.actions = ReconcileSlices(SlicesFromPods(*service, selected, zone_of),
                                 SlicesOf(KeyOf(*service), kSliceManager));
  Json desired = DesiredEndpoints(*service, selected, endpoints == nullptr ? Json() : *endpoints);
  if (endpoints == nullptr || !SemanticEqual(*endpoints, desired)) {
    Action action;
    if (endpoints == nullptr) action.tolerated = {409};  // made a moment ago, not seen here yet
    action.request = endpoints == nullptr ? CreateObject(EndpointsType(), std::move(desired))
                                          : UpdateObject(EndpointsType(), std::move(desired));
    plan.actions.push_back(std::move(action));
  }
  for (Action& action : plan.actions) {
    action.on_failure = EventNote{Services(), service, true, "FailedToUpdateEndpoint",
                                  "Failed to update endpoint: "};
  }
}

}  // namespace pintle::client::controllers
