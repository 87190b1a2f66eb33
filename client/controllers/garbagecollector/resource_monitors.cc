#include "client/controllers/garbagecollector/resource_monitors.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/log.h"
#include "client/controllers/framework/indexes.h"
#include "client/controllers/framework/ownership.h"

namespace pintle::client::controllers {
namespace {

constexpr absl::Duration kDiscoveryPeriod = absl::Seconds(30);
constexpr absl::Duration kMinDiscoveryGap = absl::Milliseconds(200);
constexpr absl::Duration kDiscoveryLag = absl::Seconds(1);  // behind a change of a CRD
constexpr absl::Duration kMaxWaitForFailingResource = absl::Seconds(10);

// Without the version: owners are named in whatever version their controller speaks.
std::string GroupKind(std::string_view api_version, std::string_view kind) {
  const size_t slash = api_version.find('/');
  std::string key(slash == std::string_view::npos ? "" : api_version.substr(0, slash));
  return absl::AsciiStrToLower(key.append(" ").append(kind));
}

bool IsCollectable(const ApiResource& resource) {
  const std::string id = resource.type.Id();
  return resource.Allows("list") && resource.Allows("watch") && resource.Allows("delete") &&
         id != "events" && id != "events.events.k8s.io";
}

bool DefinesResources(const ResourceType& type) {
  return type.Id() == "customresourcedefinitions.apiextensions.k8s.io" ||
         type.Id() == "apiservices.apiregistration.k8s.io";
}

}  // namespace

ResourceMonitors::ResourceMonitors(Context context, Callbacks callbacks)
    : context_(context), callbacks_(std::move(callbacks)) {}

// The next leader of this process would otherwise find informers of versions no longer served.
ResourceMonitors::~ResourceMonitors() {
  for (const auto& [kind, type] : types_) Unwatch(type);
}

void ResourceMonitors::Refresh(absl::AnyInvocable<void()> done) {
  waiting_.push_back(std::move(done));
  DiscoverAfter(absl::ZeroDuration());
}

void ResourceMonitors::DiscoverAfter(absl::Duration delay) {
  const absl::Time now = context_.loop.monotonic_now();
  next_discovery_ =
      std::min(next_discovery_, std::max(now + delay, last_discovery_ + kMinDiscoveryGap));
  if (discovering_) return;
  timer_ = context_.loop.After(std::max(next_discovery_ - now, absl::ZeroDuration()),
                               [this] { RunDiscovery(); });
}

void ResourceMonitors::RunDiscovery() {
  discovering_ = true;
  last_discovery_ = context_.loop.monotonic_now();
  next_discovery_ = absl::InfiniteFuture();
  Discover(context_.client, [this, served = waiting_.size()](
                                const std::string& failure,
                                const std::vector<ApiResource>& resources) {
    const bool complete = failure.empty();
    if (!complete && failing_since_ == absl::InfiniteFuture())
      base::LogWarning("garbagecollector: {}", failure);
    failing_since_ = complete ? absl::InfiniteFuture() : std::min(failing_since_, last_discovery_);
    discovery_failure_ = failure;
    Apply(resources, failure);
    discovering_ = false;
    // An aggregated API may be stale for months.
    const bool soon = (!complete && last_discovery_ - failing_since_ < kDiscoveryPeriod) ||
                      last_discovery_ < last_api_change_ + kDiscoveryLag;
    DiscoverAfter(soon ? kDiscoveryLag : kDiscoveryPeriod);
    auto callers = std::exchange(waiting_, {});
    std::move(callers.begin() + served, callers.end(), std::back_inserter(waiting_));
    for (size_t i = 0; i < served; ++i) callers[i]();
  });
}

void ResourceMonitors::Apply(const std::vector<ApiResource>& resources,
                             const std::string& failure) {
  std::map<std::string, ResourceType> types;
  for (const ApiResource& resource : resources) {
    types.emplace(GroupKind(resource.type.ApiVersion(), resource.type.kind), resource.type);
  }
  for (const auto& [kind, type] : types_) {
    if (MayHide(failure, type)) types.emplace(kind, type);
  }
  if (types == types_) return;
  for (const auto& [kind, type] : types_) {
    if (!types.contains(kind) || types.at(kind) != type) Unwatch(type);
  }
  types_ = std::move(types);
  for (const ApiResource& resource : resources) {
    const ResourceType& type = resource.type;
    if (IsCollectable(resource) && types_.at(GroupKind(type.ApiVersion(), type.kind)) == type)
      Watch(type);
  }
  callbacks_.on_kinds_changed();
}

void ResourceMonitors::Watch(const ResourceType& type) {
  if (monitors_.contains(type.Id())) return;
  if (monitors_.size() >= kMaxMonitors) {
    return base::LogWarning(
        "garbagecollector: not monitoring {}: the limit of {} resources is reached", type.Id(),
        kMaxMonitors);
  }
  Informer& informer = context_.informers.MetadataOf(type);
  informer.AddIndex(kByOwner, OwnerUids);
  const auto changed = [this, &informer, defines = DefinesResources(type)](const ObjectPtr& before,
                                                                           const ObjectPtr& after) {
    callbacks_.on_object(informer.type(), before, after);
    if (!defines) return;
    last_api_change_ = context_.loop.monotonic_now();
    DiscoverAfter(absl::ZeroDuration());
  };
  Monitor& monitor = monitors_[type.Id()];
  monitor.informer = &informer;
  monitor.registration = informer.AddHandler(
      {.on_add = [changed](const ObjectPtr& object) { changed(nullptr, object); },
       .on_update = changed,
       .on_delete = [changed](const ObjectPtr& object) { changed(object, nullptr); }});
}

void ResourceMonitors::Unwatch(const ResourceType& type) {
  if (monitors_.erase(type.Id()) > 0) context_.informers.ForgetMetadataOf(type);
}

bool ResourceMonitors::Settled() {
  const absl::Time now = context_.loop.monotonic_now();
  bool settled = failing_since_ == absl::InfiniteFuture() ||
                 now - failing_since_ >= kMaxWaitForFailingResource;
  for (auto& [id, monitor] : monitors_) {
    const Informer& informer = *monitor.informer;
    // A failing watch is live for a moment at each attempt.
    if (informer.live_for() > absl::Seconds(1)) monitor.behind_since = absl::InfiniteFuture();
    if (informer.live()) continue;
    monitor.behind_since = std::min(monitor.behind_since, now);
    if (Loading(informer.type()) || now - monitor.behind_since < kMaxWaitForFailingResource)
      settled = false;
  }
  return settled;
}

std::string ResourceMonitors::Unlisted() const {
  const absl::Time now = context_.loop.monotonic_now();
  for (const auto& [id, monitor] : monitors_) {
    if (now - monitor.behind_since >= kMaxWaitForFailingResource) return id;
  }
  return discovery_failure_;
}

bool ResourceMonitors::Loading(const ResourceType& type) const {
  const auto found = monitors_.find(type.Id());
  return found != monitors_.end() && !found->second.informer->HasSynced() &&
         !found->second.informer->list_failed();
}

const ResourceType* ResourceMonitors::TypeOf(const Json& reference) const {
  const auto found = types_.find(GroupKind(Str(reference, "apiVersion"), Str(reference, "kind")));
  return found == types_.end() ? nullptr : &found->second;
}

std::optional<Dependent> ResourceMonitors::Get(const std::string& resource_id,
                                               const std::string& key) const {
  const auto found = monitors_.find(resource_id);
  if (found == monitors_.end()) return std::nullopt;
  ObjectPtr object = found->second.informer->Get(key);
  if (object == nullptr) return std::nullopt;
  return Dependent{found->second.informer->type(), std::move(object)};
}

ObjectPtr ResourceMonitors::CachedOwner(const Json& reference, const Json& dependent) const {
  const ResourceType* type = TypeOf(reference);
  if (type == nullptr) return nullptr;
  const auto owner = Get(
      type->Id(), MakeKey(type->namespaced ? Namespace(dependent) : "", Str(reference, "name")));
  return owner && Uid(*owner->object) == Str(reference, "uid") ? owner->object : nullptr;
}

std::vector<Dependent> ResourceMonitors::DependentsOf(const Dependent& owner) const {
  const std::string uid(Uid(*owner.object));
  // The UID alone is not enough: a reference that cannot be resolved would block the owner for
  // ever.
  const auto names_owner = [&](const Json& reference) {
    if (Str(reference, "uid") != uid || Str(reference, "name") != Name(*owner.object)) return false;
    const ResourceType* type = TypeOf(reference);
    return type != nullptr && type->Id() == owner.type.Id();
  };
  std::vector<Dependent> dependents;
  for (const auto& [id, monitor] : monitors_) {
    for (ObjectPtr& object : monitor.informer->ByIndex(kByOwner, uid)) {
      const Json& references = Array(*object, "metadata.ownerReferences");
      if (CanOwn(*owner.object, *object) &&
          std::any_of(references.begin(), references.end(), names_owner)) {
        dependents.push_back({monitor.informer->type(), std::move(object)});
      }
    }
  }
  return dependents;
}

void ResourceMonitors::ForEachObject(const std::function<void(const Dependent&)>& visit) const {
  for (const auto& [id, monitor] : monitors_) {
    for (const auto& [key, object] : monitor.informer->objects())
      visit({monitor.informer->type(), object});
  }
}

}  // namespace pintle::client::controllers
