// ConvertedObjects: stored custom objects as their conversion webhook has returned them, so that
// it is asked once for each revision and version, however many clients read it. Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "kv/record/value_cache.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

class ConvertedObjects {
 public:
  // `cache` outlives this.
  explicit ConvertedObjects(kv::ValueCache& cache) : cache_(cache) {}

  // The duty to convert one object. Its end releases those who wait for it.
  class Duty {
   public:
    Duty(ConvertedObjects& owner, kv::Revision place) : owner_(owner), place_(place) {}
    ~Duty() { owner_.Publish(place_, result); }
    Duty(const Duty&) = delete;
    Duty& operator=(const Duty&) = delete;

    kv::EncodedKeyValue result;  // null: it has failed

   private:
    ConvertedObjects& owner_;
    const kv::Revision place_;
  };

  kv::EncodedKeyValue Find(const Resource& resource, const kv::KeyValueView& stored);
  // Null if the object is converted already, or somebody is converting it: `told` then gets the
  // result, now or later, on any thread.
  using Told = absl::AnyInvocable<void(kv::EncodedKeyValue result)>;
  std::unique_ptr<Duty> Begin(const Resource& resource, const kv::KeyValueView& stored, Told told);

 private:
  void Publish(kv::Revision place, const kv::EncodedKeyValue& result);

  kv::ValueCache& cache_;
  base::Mutex mutex_;
  std::map<std::pair<int64_t, int64_t>, std::vector<Told>> under_way_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
