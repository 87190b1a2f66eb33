#include "server/kube/selection/index_set.h"

#include <vector>

#include "absl/time/clock.h"
#include "kv/errors.h"
#include "object/text.h"
#include "server/kube/resources/structural/custom_shape.h"

namespace pintle::server::kube {

std::shared_ptr<CollectionIndex> IndexSet::Of(const Resource& resource) {
  constexpr absl::Duration kRetryAfterError = absl::Seconds(1);
  const std::string name = StrCat(resource.group_version(), "/", resource.plural, "/",
                                  resource.crd == nullptr ? "" : resource.crd->identity);
  std::unique_lock lock(mutex_);
  Entry known = entries_[name];
  entries_[name].used = true;
  if (known.index != nullptr) {
    lock.unlock();  // a busy index must not hold up those of other resources
    const absl::Status status = known.index->status();
    if (status.ok() || (!kv::IsCompacted(status) && absl::Now() < known.created + kRetryAfterError))
      return known.index;
    lock.lock();
  }
  Entry& entry = entries_[name];
  if (entry.index == known.index || entry.index == nullptr)
    entry = {std::make_shared<CollectionIndex>(store_, resource, budget_), absl::Now(), true};
  return entry.index;
}

void IndexSet::Sweep() {
  std::vector<std::shared_ptr<CollectionIndex>> dropped;  // destroyed after the mutex is released
  const std::lock_guard lock(mutex_);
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
  const std::lock_guard lock(mutex_);
  for (auto& [name, entry] : entries_) entry.index->DropWaiters();
}

}  // namespace pintle::server::kube
