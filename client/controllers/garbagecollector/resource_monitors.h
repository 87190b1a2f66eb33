// ResourceMonitors: the garbage collector's view of the cluster: the metadata of every resource
// that can be listed, watched and deleted, except Events.
//
// Discovery runs when a CRD or an APIService changes, on request, and every 30 s. Limits:
// kMaxMonitors resources, each with a connection. Owner: GarbageCollector; thread: its Loop's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/controllers/framework/controller.h"
#include "client/controllers/framework/discovery.h"
#include "client/controllers/garbagecollector/garbage_reconcile.h"

namespace pintle::client::controllers {

class ResourceMonitors {
 public:
  static constexpr size_t kMaxMonitors = 4000;

  struct Callbacks {
    // `before` is null for a new object, `after` for a deleted one.
    std::function<void(const ResourceType&, const ObjectPtr& before, const ObjectPtr& after)>
        on_object;
    std::function<void()> on_kinds_changed;
  };
  ResourceMonitors(Context context, Callbacks callbacks);
  ~ResourceMonitors();
  ResourceMonitors(const ResourceMonitors&) = delete;
  ResourceMonitors& operator=(const ResourceMonitors&) = delete;

  // Calls `done` after a discovery that begins after this call. Callers share it.
  void Refresh(absl::AnyInvocable<void()> done);
  // Whether every cache is current. One that keeps failing stops counting, so that a broken
  // resource cannot block all deletions.
  bool Settled();
  // A resource or API group that the last Settled() has not counted; empty: there is none.
  std::string Unlisted() const;
  bool Loading(const ResourceType& type) const;  // its first list is under way

  const ResourceType* TypeOf(const Json& reference) const;  // null: the kind is not served
  std::optional<Dependent> Get(const std::string& resource_id, const std::string& key) const;
  ObjectPtr CachedOwner(const Json& reference, const Json& dependent) const;
  std::vector<Dependent> DependentsOf(const Dependent& owner) const;
  void ForEachObject(const std::function<void(const Dependent&)>& visit) const;

 private:
  struct Monitor {
    Informer* informer = nullptr;
    std::unique_ptr<Informer::Registration> registration;
    absl::Time behind_since = absl::InfiniteFuture();
  };

  void DiscoverAfter(absl::Duration delay);
  void RunDiscovery();
  void Apply(const std::vector<ApiResource>& resources, const std::string& failure);
  void Watch(const ResourceType& type);
  void Unwatch(const ResourceType& type);

  Context context_;
  const Callbacks callbacks_;
  std::map<std::string, ResourceType> types_;  // by group and kind
  std::map<std::string, Monitor> monitors_;    // by resource id

  std::vector<absl::AnyInvocable<void()>> waiting_;  // at most one per worker
  bool discovering_ = false;
  absl::Time next_discovery_ = absl::InfiniteFuture();
  absl::Time last_discovery_ = absl::InfinitePast();
  absl::Time last_api_change_ = absl::InfinitePast();
  absl::Time failing_since_ = absl::InfiniteFuture();
  std::string discovery_failure_;
  Loop::Timer timer_;
};

}  // namespace pintle::client::controllers
