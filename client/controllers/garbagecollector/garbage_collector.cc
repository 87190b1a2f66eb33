#include "client/controllers/garbagecollector/garbage_collector.h"

#include <algorithm>
#include <utility>

#include "client/controllers/framework/finalizers.h"

namespace pintle::client::controllers {
namespace {

constexpr absl::Duration kWaitForCaches = absl::Milliseconds(250);
constexpr absl::Duration kWaitForUnlistedResource = absl::Seconds(5);
constexpr absl::Duration kRecheckUncachedOwner = absl::Minutes(1);
constexpr size_t kLargeCascade = 100;

std::string QueueKey(const ResourceType& type, const Json& object) {
  return type.Id() + " " + KeyOf(object);
}

const Json& OwnerReferences(const Json& object) {
  return Array(object, "metadata.ownerReferences");
}

}  // namespace

struct GarbageCollector::Job {
  Dependent item;
  SyncDone done;
  std::vector<OwnerState> owners{};
  absl::Duration recheck = absl::InfiniteDuration();

  const Json& next_reference() const { return OwnerReferences(*item.object)[owners.size()]; }
};

GarbageCollector::GarbageCollector(Context context)
    : Controller(context, "garbagecollector", kManyWorkers),
      monitors_(context, {.on_object = std::bind_front(&GarbageCollector::OnObject, this),
                          .on_kinds_changed = [this] { EnqueueAll(); }}) {
  queue().SetPriority([this](const std::string& key) { return PriorityOf(key); });
}

void GarbageCollector::OnStarted() {
  monitors_.Refresh([] {});
}

void GarbageCollector::EnqueueAll() {
  monitors_.ForEachObject([this](const Dependent& item) { Examine(item); });
}

void GarbageCollector::OnObject(const ResourceType& type, const ObjectPtr& before,
                                const ObjectPtr& after) {
  if (before != nullptr &&
      (after == nullptr || OwnerReferences(*before) != OwnerReferences(*after))) {
    EnqueueWaitingOwners(*before);
  }
  if (after != nullptr) return Examine({type, after});
  if (EnqueueDependents({type, before})) deleted_.Add(Uid(*before), context().loop.now());
}

void GarbageCollector::Examine(const Dependent& item) {
  const Json& object = *item.object;
  bool needs_sync = StateOfOwner(object) != OwnerState::kSolid;
  if (needs_sync) EnqueueDependents(item);
  for (const Json& reference : OwnerReferences(object)) {
    const ObjectPtr owner = monitors_.CachedOwner(reference, object);
    needs_sync |= owner == nullptr || StateOfOwner(*owner) != OwnerState::kSolid;
  }
  if (needs_sync) queue().Add(QueueKey(item.type, object));
}

bool GarbageCollector::EnqueueDependents(const Dependent& owner) {
  const std::vector<Dependent> dependents = monitors_.DependentsOf(owner);
  if (dependents.size() > kLargeCascade) large_.Add(Uid(*owner.object), context().loop.now());
  for (const Dependent& dependent : dependents)
    queue().Add(QueueKey(dependent.type, *dependent.object));
  return !dependents.empty();
}

void GarbageCollector::EnqueueWaitingOwners(const Json& object) {
  for (const Json& reference : OwnerReferences(object)) {
    const ObjectPtr owner = monitors_.CachedOwner(reference, object);
    if (owner == nullptr || StateOfOwner(*owner) == OwnerState::kSolid) continue;
    queue().Add(QueueKey(*monitors_.TypeOf(reference), *owner));
  }
}

std::optional<Dependent> GarbageCollector::Lookup(const std::string& key) const {
  const size_t space = key.find(' ');
  return monitors_.Get(key.substr(0, space), key.substr(space + 1));
}

int64_t GarbageCollector::PriorityOf(const std::string& key) const {
  const std::optional<Dependent> item = Lookup(key);
  if (!item) return 0;
  // A large owner goes with its dependents, as each look at it is a pass over all of them.
  bool large = large_.Find(Uid(*item->object)).has_value();
  for (const Json& reference : OwnerReferences(*item->object))
    large |= large_.Find(Str(reference, "uid")).has_value();
  return large ? -1 : 0;
}

void GarbageCollector::SyncAsync(const std::string& key, SyncDone done) {
  std::optional<Dependent> item = Lookup(key);
  if (!item) return done({}, absl::InfiniteDuration());
  if (Deleting(*item->object)) return Finalize(*item, std::move(done));
  NextOwner(std::make_shared<Job>(Job{*std::move(item), std::move(done)}));
}

// An object that is being deleted may be both a dependent to orphan and an owner to release.
void GarbageCollector::Finalize(const Dependent& item, SyncDone done) {
  std::vector<OwnerState> owners;
  for (const Json& reference : OwnerReferences(*item.object)) {
    const ObjectPtr owner = monitors_.CachedOwner(reference, *item.object);
    const bool orphaning = owner != nullptr && StateOfOwner(*owner) == OwnerState::kOrphaning;
    owners.push_back(orphaning ? OwnerState::kOrphaning : OwnerState::kSolid);
  }
  if (Plan plan = CollectDependent(item, owners, false); !plan.actions.empty())
    return Run(std::move(plan), std::move(done));
  if (!MayRelease(item)) return done({}, absl::InfiniteDuration());
  // Its dependents may be of a kind that was defined a moment ago.
  monitors_.Refresh([this, key = QueueKey(item.type, *item.object),
                     done = std::move(done)]() mutable {
    const std::optional<Dependent> owner = Lookup(key);
    if (!owner || !MayRelease(*owner)) return done({}, absl::InfiniteDuration());
    if (!monitors_.Settled()) return done({}, kWaitForCaches);
    const Json& object = *owner->object;
    const bool orphans = StateOfOwner(object) == OwnerState::kOrphaning;
    if (orphans) {
      // Once the owner is gone, a dependent that was not seen would be taken for garbage.
      if (const std::string unlisted = monitors_.Unlisted(); !unlisted.empty()) {
        context().events.Record({owner->type, owner->object, /*warning=*/true, "OrphaningBlocked",
                                 "Dependents may exist that cannot be listed: " + unlisted});
        return done({}, kWaitForUnlistedResource);
      }
      orphaned_.Add(
          Uid(object),
          ParseTime(Str(object, "metadata.deletionTimestamp")).value_or(context().loop.now()));
    }
    Run(RemoveFinalizer(owner->type, object, orphans ? kOrphanFinalizer : kForegroundFinalizer),
        std::move(done));
  });
}

bool GarbageCollector::MayRelease(const Dependent& owner) const {
  const OwnerState state = StateOfOwner(*owner.object);
  if (state == OwnerState::kSolid) return false;
  const std::vector<Dependent> dependents = monitors_.DependentsOf(owner);
  if (state == OwnerState::kOrphaning) return dependents.empty();
  // A dependent that itself waits for this object is in a cycle with it: one has to go first.
  const std::set<std::string_view> waiting = OwnersBlockedBy(*owner.object);
  return std::ranges::none_of(dependents, [&](const Dependent& dependent) {
    return Blocks(*dependent.object, Uid(*owner.object)) &&
           !waiting.contains(Uid(*dependent.object));
  });
}

std::set<std::string_view> GarbageCollector::OwnersBlockedBy(const Json& object) const {
  std::set<std::string_view> uids;
  for (std::vector<const Json*> pending = {&object}; !pending.empty();) {
    const Json& dependent = *pending.back();
    pending.pop_back();
    for (const Json& reference : OwnerReferences(dependent)) {
      if (!Bool(reference, "blockOwnerDeletion")) continue;
      const ObjectPtr owner =
          monitors_.CachedOwner(reference, dependent);  // the cache keeps it alive
      if (owner == nullptr || StateOfOwner(*owner) != OwnerState::kWaiting) continue;
      if (uids.insert(Uid(*owner)).second) pending.push_back(owner.get());
    }
  }
  return uids;
}

void GarbageCollector::NextOwner(const std::shared_ptr<Job>& job) {
  const Dependent& item = job->item;
  while (job->owners.size() < OwnerReferences(*item.object).size()) {
    const Json& reference = job->next_reference();
    const ResourceType* type = monitors_.TypeOf(reference);
    const ObjectPtr cached = monitors_.CachedOwner(reference, *item.object);
    if (type == nullptr) {
      const bool deleted = deleted_.Find(Str(reference, "uid")).has_value();
      job->owners.push_back(deleted ? StateOfMissingOwner(reference, *item.object)
                                    : OwnerState::kSolid);
    } else if (type->namespaced && !item.type.namespaced) {
      // The owner cannot be looked up, so it is never known to be absent.
      context().events.Record({item.type, item.object, true, "OwnerRefInvalidNamespace",
                               "a cluster-scoped object cannot be owned by the namespaced " +
                                   type->kind + " " + std::string(Str(reference, "name"))});
      job->owners.push_back(OwnerState::kSolid);
    } else if (cached != nullptr && StateOfOwner(*cached) != OwnerState::kWaiting) {
      job->owners.push_back(
          StateOfOwner(*cached));  // the cache is trusted only where it deletes nothing
    } else if (monitors_.Loading(*type)) {
      return job->done({}, kWaitForCaches);
    } else {
      return FetchOwner(job, *type);
    }
  }
  const bool cascades = std::ranges::count(job->owners, OwnerState::kWaiting) > 0 &&
                        !monitors_.DependentsOf(item).empty();
  Plan plan = CollectDependent(item, job->owners, cascades);
  plan.RequeueAfter(job->recheck);
  Run(std::move(plan), std::move(job->done));
}

void GarbageCollector::FetchOwner(const std::shared_ptr<Job>& job, const ResourceType& type) {
  const ApiRequest request =
      GetObject(type, Namespace(*job->item.object), Str(job->next_reference(), "name"));
  context().client.Send(request, [this, job](const ApiReply& reply) {
    const Json& reference = job->next_reference();
    if (reply.ok() && Uid(reply.body) == Str(reference, "uid")) {
      job->owners.push_back(StateOfOwner(reply.body));
      job->recheck = kRecheckUncachedOwner;  // no watch may ever report its deletion
    } else if (reply.ok() || SaysObjectIsAbsent(reply) ||
               (reply.NotFound() && deleted_.Find(Str(reference, "uid")))) {
      job->owners.push_back(StateOfMissingOwner(reference, *job->item.object));
    } else {
      return job->done({.ok = false, .error = reply.message}, absl::InfiniteDuration());
    }
    NextOwner(job);
  });
}

OwnerState GarbageCollector::StateOfMissingOwner(const Json& reference,
                                                 const Json& dependent) const {
  const std::optional<absl::Time> orphaned = orphaned_.Find(Str(reference, "uid"));
  return orphaned && CreationTime(dependent) <= *orphaned ? OwnerState::kOrphaning
                                                          : OwnerState::kAbsent;
}

}  // namespace pintle::client::controllers
