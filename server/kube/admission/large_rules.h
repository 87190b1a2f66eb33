// LargeRules: the namespaces whose objects of one kind, such as ResourceQuotas, are so many or so
// large that even a small write which reads them is expensive. Threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "server/kube/storage/store_follower.h"

namespace pintle::server::kube {

class LargeRules {
 public:
  // `store` outlives this.
  LargeRules(Store& store, std::string_view group, std::string_view plural);

  // While there is no such namespace, it takes no lock.
  bool AreIn(const std::string& name_space);

 private:
  // 0: it is gone.
  void SetSize(std::string_view key, size_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const kv::KeyRange range_;
  std::atomic<int> large_namespaces_ = 0;
  base::Mutex mutex_;
  std::map<std::string, size_t> by_key_ ABSL_GUARDED_BY(mutex_), by_namespace_
      ABSL_GUARDED_BY(mutex_);
  StoreFollower follower_;  // catches up under the mutex, which its listener therefore holds
};

}  // namespace pintle::server::kube
