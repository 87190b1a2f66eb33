// PendingConversions: the stored objects that are at their conversion webhook, so that it is asked
// once for each revision and version, however many clients read it. Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "server/kube/storage/served_objects.h"

namespace pintle::server::kube {

class PendingConversions {
 public:
  // The duty to convert one object. Its end releases those who wait for it.
  class Duty {
   public:
    Duty(PendingConversions& owner, DerivedCache::Slot slot) : owner_(owner), slot_(slot) {}
    ~Duty() { owner_.Publish(slot_, result); }
    Duty(const Duty&) = delete;
    Duty& operator=(const Duty&) = delete;

    kv::EncodedKeyValue result;  // the served pair; null: it has failed

   private:
    PendingConversions& owner_;
    const DerivedCache::Slot slot_;
  };

  // Null if the object is converted already, or somebody is converting it: `told` then gets the
  // result, now or later, on any thread.
  using Told = absl::AnyInvocable<void(kv::EncodedKeyValue result)>;
  std::unique_ptr<Duty> Begin(const ServedObjects& served, const kv::KeyValueView& stored,
                              Told told);

 private:
  void Publish(DerivedCache::Slot slot, const kv::EncodedKeyValue& result);

  base::Mutex mutex_;
  std::map<std::pair<int64_t, int64_t>, std::vector<Told>> waiters_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
