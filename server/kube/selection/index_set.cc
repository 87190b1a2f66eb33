#include "server/kube/selection/index_set.h"

#include <string_view>
#include <utility>
#include <vector>

#include "base/monotonic_clock.h"
#include "kv/errors.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

std::string NameOfIndex(const Resource& resource) {
  return StrCat(resource.group_version(), "/", resource.plural);
}

std::string_view CrdIdentityOf(const Resource& resource) {
  return resource.crd == nullptr ? std::string_view() : resource.crd->identity;
}

}  // namespace

std::shared_ptr<CollectionIndex> IndexSet::Find(const Resource& resource) {
  const base::MutexLock lock(mutex_);
  const auto found = entries_.find(NameOfIndex(resource));
  if (found == entries_.end() || found->second.crd_identity != CrdIdentityOf(resource))
    return nullptr;
  return found->second.index;
}

IndexSet::Entry IndexSet::Use(const std::string& name, const Resource& resource) {
  base::ReleasableMutexLock lock(mutex_);
  Entry& entry = entries_[name];
  std::shared_ptr<CollectionIndex> superseded;
  if (resource.crd != nullptr && resource.crd->revision > entry.crd_revision) {
    if (entry.crd_identity != resource.crd->identity) superseded = std::exchange(entry, {}).index;
    entry.crd_identity = resource.crd->identity;
    entry.crd_revision = resource.crd->revision;
  }
  entry.used = true;
  Entry known = entry;
  lock.Release();
  if (superseded != nullptr) superseded->Retire();
  return known;
}

std::shared_ptr<CollectionIndex> IndexSet::Of(const Resource& resource) {
  constexpr absl::Duration kRetryAfterError = absl::Seconds(1);
  const std::string name = NameOfIndex(resource);
  const Entry known = Use(name, resource);
  bool may_replay = true;
  // Without the lock: a busy index must not hold up the others.
  if (known.index != nullptr && known.crd_identity == CrdIdentityOf(resource)) {
    const absl::Status status = known.index->status();
    // A replay would stop at the same record again, whereas a load gets past it.
    may_replay = !absl::IsDataLoss(status);
    const bool retries_at_once = kv::IsCompacted(status) || (known.may_replay && !may_replay);
    if (status.ok() ||
        (!retries_at_once && base::MonotonicNow() < known.created + kRetryAfterError))
      return known.index;
  }
  if (const base::MutexLock lock(mutex_); entries_.contains(name)) {
    Entry& entry = entries_[name];
    if (entry.crd_identity == CrdIdentityOf(resource)) {
      if (entry.index != known.index && entry.index != nullptr) return entry.index;
      entry.index = std::make_shared<CollectionIndex>(store_, resource, budget_, may_replay);
      entry.created = base::MonotonicNow();
      entry.may_replay = may_replay;
      return entry.index;
    }
  }
  // The request began before the CRD changed. It reads the store, and displaces no newer index.
  auto ended = std::make_shared<CollectionIndex>(store_, resource, budget_, /*may_replay=*/false);
  ended->Retire();
  return ended;
}

void IndexSet::DropOutdated(absl::FunctionRef<bool(const Resource&)> is_current) {
  std::vector<std::shared_ptr<CollectionIndex>> custom;
  {
    const base::MutexLock lock(mutex_);
    for (const auto& [name, entry] : entries_) {
      if (entry.index != nullptr && !entry.crd_identity.empty()) custom.push_back(entry.index);
    }
  }
  for (const std::shared_ptr<CollectionIndex>& index : custom) {
    // A request that waits for the load would start it again, and never get a slow one finished.
    if (index->is_loading() || is_current(index->resource())) continue;
    index->Retire();
    const base::MutexLock lock(mutex_);
    const auto found = entries_.find(NameOfIndex(index->resource()));
    if (found != entries_.end() && found->second.index == index) entries_.erase(found);
  }
}

void IndexSet::Sweep() {
  std::vector<std::shared_ptr<CollectionIndex>> dropped;  // destroyed after the mutex is released
  const base::MutexLock lock(mutex_);
  for (auto each = entries_.begin(); each != entries_.end();) {
    Entry& entry = each->second;
    if (std::exchange(entry.used, false) || entry.index.use_count() > 1) {
      ++each;
      continue;
    }
    dropped.push_back(std::move(entry.index));
    entries_.erase(each++);
  }
}

void IndexSet::DropWaiters() {
  const base::MutexLock lock(mutex_);
  for (auto& [name, entry] : entries_) {
    if (entry.index != nullptr) entry.index->DropWaiters();
  }
}

}  // namespace pintle::server::kube
