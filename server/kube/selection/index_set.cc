#include "server/kube/selection/index_set.h"

#include <vector>

#include "base/monotonic_clock.h"
#include "kv/errors.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

std::string NameOfIndex(const Resource& resource) {
  return StrCat(resource.group_version(), "/", resource.plural, "/",
                resource.crd == nullptr ? "" : resource.crd->identity);
}

}  // namespace

std::shared_ptr<CollectionIndex> IndexSet::Find(const Resource& resource) {
  const base::MutexLock lock(mutex_);
  const auto found = entries_.find(NameOfIndex(resource));
  return found == entries_.end() ? nullptr : found->second.index;
}

std::shared_ptr<CollectionIndex> IndexSet::Of(const Resource& resource) {
  constexpr absl::Duration kRetryAfterError = absl::Seconds(1);
  const std::string name = NameOfIndex(resource);
  Entry known;
  {
    const base::MutexLock lock(mutex_);
    Entry& entry = entries_[name];
    entry.used = true;
    known = entry;
  }
  bool may_replay = true;
  if (known.index != nullptr) {  // without the lock: a busy index must not hold up the others
    const absl::Status status = known.index->status();
    // A replay would stop at the same record again, whereas a load gets past it.
    may_replay = !absl::IsDataLoss(status);
    const bool retries_at_once = kv::IsCompacted(status) || (known.may_replay && !may_replay);
    if (status.ok() ||
        (!retries_at_once && base::MonotonicNow() < known.created + kRetryAfterError))
      return known.index;
  }
  const base::MutexLock lock(mutex_);
  Entry& entry = entries_[name];
  if (entry.index == known.index || entry.index == nullptr)
    entry = {std::make_shared<CollectionIndex>(store_, resource, budget_, may_replay),
             base::MonotonicNow(), true, may_replay};
  return entry.index;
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
  for (auto& [name, entry] : entries_) entry.index->DropWaiters();
}

}  // namespace pintle::server::kube
