#include "client/controllers/garbagecollector/garbage_collector.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/controllers/framework/indexes.h"
#include "client/controllers/framework/ownership.h"

namespace pintle::client::controllers {
namespace {

constexpr const char* kByUid = "uid";
constexpr absl::Duration kDiscoverAgain = absl::Seconds(30);
constexpr absl::Duration kDiscoverSoon = absl::Seconds(5);

std::vector<std::string> OwnUid(const Json& object) { return {std::string(Uid(object))}; }

bool WaitsForDependents(const Json& object) {
  return client::Deleting(object) && HasFinalizer(object, kForegroundFinalizer);
}

OwnerState StateOfOwner(const Json& owner) {
  return WaitsForDependents(owner) ? OwnerState::kWaiting : OwnerState::kSolid;
}

// Owners are named in whatever version the owner's controller speaks.
std::string KindKey(std::string_view api_version, std::string_view kind) {
  const size_t slash = api_version.find('/');
  std::string key(slash == std::string_view::npos ? "" : api_version.substr(0, slash));
  key += ' ';
  key += kind;
  return key;
}

}  // namespace

struct GarbageCollector::Job {
  Dependent item;
  Json references;
  std::vector<OwnerState> owners;
  SyncDone done;
};

GarbageCollector::GarbageCollector(Context context) : Controller(context, "garbagecollector", 8) {}

GarbageCollector::~GarbageCollector() = default;

void GarbageCollector::OnStarted() {
  unknown_kinds_ = false;
  Discover(context().client,
           [this](const std::string& failure, std::vector<ApiResource> resources) {
             const bool complete = failure.empty();
             if (complete) ForgetOthers(resources);
             AddMonitors(complete, resources);
             const absl::Duration again = !complete        ? absl::Seconds(2)
                                          : unknown_kinds_ ? kDiscoverSoon
                                                           : kDiscoverAgain;
             timer_ = context().loop.After(again, [this] { OnStarted(); });
           });
}

// A definition of custom resources that was deleted, or a version that is no longer served: its
// collection would never sync again, and nothing be collected until it does.
void GarbageCollector::ForgetOthers(const std::vector<ApiResource>& resources) {
  std::set<std::pair<std::string, std::string>> served;
  for (const ApiResource& resource : resources) {
    served.emplace(resource.type.Id(), resource.type.version);
  }
  for (auto kind = types_.begin(); kind != types_.end();) {
    const ResourceType& type = kind->second;
    if (served.contains({type.Id(), type.version})) {
      ++kind;
      continue;
    }
    monitors_.erase(type.Id());
    context().informers.ForgetMetadataOf(type);
    kind = types_.erase(kind);
  }
}

void GarbageCollector::AddMonitors(bool complete, const std::vector<ApiResource>& resources) {
  complete_ = complete_ || complete;
  bool more_kinds = false;
  for (const ApiResource& resource : resources) {
    const std::string kind = KindKey(resource.type.ApiVersion(), resource.type.kind);
    more_kinds |= types_.emplace(kind, resource.type).second;
    const bool usable =
        resource.Allows("list") && resource.Allows("watch") && resource.Allows("delete");
    if (!usable || resource.type.resource == "events") continue;
    Monitor& monitor = monitors_[resource.type.Id()];
    if (monitor.informer != nullptr) continue;
    Informer& informer = context().informers.MetadataOf(resource.type);
    informer.AddIndex(kByUid, OwnUid);
    informer.AddIndex(kByOwner, OwnerUids);
    monitor.informer = &informer;
    InformerHandler handler;
    handler.on_add = [this, &informer](const ObjectPtr& object) { OnChanged(informer, object); };
    handler.on_update = [this, &informer](const ObjectPtr& old, const ObjectPtr& object) {
      // It may have stopped blocking an owner.
      if (At(*old, "metadata.ownerReferences") != At(*object, "metadata.ownerReferences"))
        EnqueueWaitingOwners(*old);
      OnChanged(informer, object);
    };
    handler.on_delete = [this](const ObjectPtr& object) { OnGone(object); };
    monitor.registration = informer.AddHandler(std::move(handler));
  }
  if (more_kinds) EnqueueAll();  // what was left alone while its owner's kind was unknown
}

void GarbageCollector::MissKind() {
  if (unknown_kinds_) return;
  unknown_kinds_ = true;
  timer_ = context().loop.After(kDiscoverSoon, [this] { OnStarted(); });
}

bool GarbageCollector::AllSynced() const {
  if (!complete_) return false;
  for (const auto& [id, monitor] : monitors_) {
    if (!monitor.informer->HasSynced()) return false;
  }
  return true;
}

void GarbageCollector::EnqueueAll() {
  for (const auto& [id, monitor] : monitors_) {
    for (const auto& [key, object] : monitor.informer->objects()) {
      OnChanged(*monitor.informer, object);
    }
  }
}

void GarbageCollector::Enqueue(const ResourceType& type, const Json& object) {
  queue().Add(absl::StrCat(type.Id(), " ", KeyOf(object)));
}

void GarbageCollector::OnChanged(const Informer& informer, const ObjectPtr& object) {
  if (client::Deleting(*object)) {
    const bool foreground = HasFinalizer(*object, kForegroundFinalizer);
    if (foreground) EnqueueDependents(*object);
    if (foreground || HasFinalizer(*object, kOrphanFinalizer)) Enqueue(informer.type(), *object);
    return;
  }
  for (const Json& reference : Array(*object, "metadata.ownerReferences")) {
    const Json* owner = FindOwner(reference, *object);
    if (owner == nullptr || WaitsForDependents(*owner)) {
      return Enqueue(informer.type(), *object);
    }
  }
}

void GarbageCollector::OnGone(const ObjectPtr& object) {
  EnqueueDependents(*object);
  EnqueueWaitingOwners(*object);
}

void GarbageCollector::EnqueueWaitingOwners(const Json& object) {
  for (const Json& reference : Array(object, "metadata.ownerReferences")) {
    const Json* owner = FindOwner(reference, object);
    const ResourceType* type = TypeOf(reference);
    if (owner != nullptr && type != nullptr && WaitsForDependents(*owner)) Enqueue(*type, *owner);
  }
}

void GarbageCollector::EnqueueDependents(const Json& object) {
  for (const Dependent& dependent : DependentsOf(object)) {
    Enqueue(dependent.type, *dependent.object);
  }
}

std::vector<Dependent> GarbageCollector::DependentsOf(const Json& object) const {
  std::vector<Dependent> out;
  for (const auto& [id, monitor] : monitors_) {
    for (ObjectPtr& dependent : monitor.informer->ByIndex(kByOwner, std::string(Uid(object)))) {
      if (!CanOwn(object, *dependent)) continue;
      out.push_back({monitor.informer->type(), std::move(dependent)});
    }
  }
  return out;
}

std::set<std::string_view> GarbageCollector::OwnersBlockedBy(const Json& object) const {
  std::set<std::string_view> uids;
  for (std::vector<const Json*> pending = {&object}; !pending.empty();) {
    const Json& dependent = *pending.back();
    pending.pop_back();
    for (const Json& reference : Array(dependent, "metadata.ownerReferences")) {
      if (!Bool(reference, "blockOwnerDeletion")) continue;
      const Json* owner = FindOwner(reference, dependent);
      if (owner != nullptr && WaitsForDependents(*owner) && uids.insert(Uid(*owner)).second)
        pending.push_back(owner);
    }
  }
  return uids;
}

const ResourceType* GarbageCollector::TypeOf(const Json& reference) const {
  const auto type = types_.find(KindKey(Str(reference, "apiVersion"), Str(reference, "kind")));
  return type == types_.end() ? nullptr : &type->second;
}

const Json* GarbageCollector::FindOwner(const Json& reference, const Json& dependent) const {
  const ResourceType* type = TypeOf(reference);
  if (type == nullptr) return nullptr;
  const auto monitor = monitors_.find(type->Id());
  if (monitor == monitors_.end() || monitor->second.informer == nullptr) return nullptr;
  const std::string_view name_space = type->namespaced ? Namespace(dependent) : std::string_view();
  const ObjectPtr owner =
      monitor->second.informer->Get(MakeKey(name_space, Str(reference, "name")));
  if (owner == nullptr || Uid(*owner) != Str(reference, "uid")) return nullptr;
  return owner.get();  // kept alive by the cache until the loop comes round
}

void GarbageCollector::SyncAsync(const std::string& key, SyncDone done) {
  if (!AllSynced()) return done({}, absl::Seconds(1));
  const size_t space = key.find(' ');
  const auto monitor = monitors_.find(key.substr(0, space));
  if (monitor == monitors_.end()) return done({}, absl::InfiniteDuration());
  const ObjectPtr object = monitor->second.informer->Get(key.substr(space + 1));
  if (object == nullptr) return done({}, absl::InfiniteDuration());
  Dependent item{monitor->second.informer->type(), object};
  if (client::Deleting(*object)) return Deleted(item, std::move(done));
  auto job = std::make_shared<Job>();
  job->references = Array(*object, "metadata.ownerReferences");
  job->item = std::move(item);
  job->done = std::move(done);
  NextOwner(std::move(job));
}

// An object on its way out with one of the two finalizers that are ours.
void GarbageCollector::Deleted(const Dependent& item, SyncDone done) {
  const std::vector<Dependent> dependents = DependentsOf(*item.object);
  if (HasFinalizer(*item.object, kOrphanFinalizer)) {
    return Finish(OrphanDependents(item, dependents), std::move(done));
  }
  if (!HasFinalizer(*item.object, kForegroundFinalizer)) {
    return done({}, absl::InfiniteDuration());
  }
  // A dependent that itself waits for this object is in a cycle with it: one has to go first.
  const std::set<std::string_view> waiting = OwnersBlockedBy(*item.object);
  bool blocked = false;
  for (const Dependent& dependent : dependents) {
    const Json& object = *dependent.object;
    blocked |= Blocks(object, Uid(*item.object)) && !waiting.contains(Uid(object));
    if (!client::Deleting(object)) Enqueue(dependent.type, object);
  }
  if (blocked) return done({}, absl::InfiniteDuration());
  Finish(ReleaseFinalizer(item, kForegroundFinalizer), std::move(done));
}

void GarbageCollector::NextOwner(std::shared_ptr<Job> job) {
  while (job->owners.size() < job->references.size()) {
    const Json& reference = job->references[job->owners.size()];
    const ResourceType* type = TypeOf(reference);
    if (type == nullptr) {  // a kind this server does not have, or has not had for long
      MissKind();
      job->owners.push_back(OwnerState::kSolid);
    } else if (type->namespaced && !job->item.type.namespaced) {
      // The owner cannot be looked up, so it is never known to be absent.
      context().events.Record(
          {job->item.type, job->item.object, true, "OwnerRefInvalidNamespace",
           absl::StrCat("a cluster-scoped object cannot be owned by the namespaced ", type->kind,
                        " ", std::string(Str(reference, "name")))});
      job->owners.push_back(OwnerState::kSolid);
    } else if (const Json* owner = FindOwner(reference, *job->item.object)) {
      job->owners.push_back(StateOfOwner(*owner));
    } else {
      return FetchOwner(job, *type, Str(reference, "name"));
    }
  }
  Decide(std::move(job));
}

void GarbageCollector::FetchOwner(const std::shared_ptr<Job>& job, const ResourceType& type,
                                  std::string_view name) {
  const std::string_view name_space =
      type.namespaced ? Namespace(*job->item.object) : std::string_view();
  context().client.Send(GetObject(type, name_space, name), [this, job](ApiReply reply) {
    if (!reply.ok() && !reply.NotFound()) {
      return job->done({false, false, reply.message}, absl::InfiniteDuration());
    }
    const Json& wanted = job->references[job->owners.size()];
    const bool there = reply.ok() && Uid(reply.body) == Str(wanted, "uid");
    job->owners.push_back(there ? StateOfOwner(reply.body) : OwnerState::kAbsent);
    NextOwner(job);
  });
}

void GarbageCollector::Decide(std::shared_ptr<Job> job) {
  bool all_solid = true;
  for (const OwnerState state : job->owners) all_solid &= state == OwnerState::kSolid;
  if (all_solid) return job->done({}, absl::InfiniteDuration());
  const Json& cached = *job->item.object;
  context().client.Send(
      GetObject(job->item.type, Namespace(cached), Name(cached)), [this, job](ApiReply reply) {
        if (reply.NotFound()) return job->done({}, absl::InfiniteDuration());
        if (!reply.ok()) {
          return job->done({false, false, reply.message}, absl::InfiniteDuration());
        }
        if (Uid(reply.body) != Uid(*job->item.object)) {
          return job->done({}, absl::InfiniteDuration());
        }
        if (Array(reply.body, "metadata.ownerReferences") != job->references) {
          return job->done({}, absl::Seconds(1));  // decided on yesterday's references
        }
        job->item.object = std::make_shared<const Json>(std::move(reply.body));
        Finish(CollectDependent(job->item, job->owners, !DependentsOf(*job->item.object).empty()),
               std::move(job->done));
      });
}

void GarbageCollector::Finish(Plan plan, SyncDone done) {
  RunPlan(context().client, context().events, std::move(plan),
          [done = std::move(done)](PlanResult result) mutable {
            done(std::move(result), absl::InfiniteDuration());
          });
}

}  // namespace pintle::client::controllers
