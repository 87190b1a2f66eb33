// NodePods: what the pods of each node use: Secrets, ConfigMaps, claims and service accounts.
// A node's pods come from the index of pods; each is parsed once per version. Threads: any.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "server/kube/resources/resource.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

class IndexSet;

class NodePods {
 public:
  // Both outlive this.
  NodePods(Store& store, IndexSet& indexes) : store_(store), indexes_(indexes) {}

  // `object`: "secrets/default/a"; or a pod itself: "pods/default/a".
  bool Uses(const std::string& node, std::string_view object);
  // The claims among them: "default/a".
  std::vector<std::string> ClaimsOf(const std::string& node);

 private:
  static constexpr size_t kMaxCachedPods = 100'000;  // then the cache starts again

  struct Pod {
    int64_t mod_revision = 0;
    std::string node;
    std::vector<std::string> used;
  };

  // Null: it does not exist. `mod_revision`: what the view is known to have; 0: unknown.
  std::shared_ptr<const Pod> Read(const StoreView& view, const std::string& key,
                                  int64_t mod_revision);
  // Calls `use` with everything that the node's pods use, until it returns true.
  bool Visit(const std::string& node, absl::FunctionRef<bool(const std::string&)> use);

  Store& store_;
  IndexSet& indexes_;
  base::Mutex mutex_;
  absl::flat_hash_map<std::string, std::shared_ptr<const Pod>> cache_
      ABSL_GUARDED_BY(mutex_);  // by key
};

// spec.nodeName of a pod as it is stored.
std::string NodeOfPod(std::string_view stored);
// What a pod uses, itself included; sorted.
std::vector<std::string> UsedBy(const Json& pod);
// The Secrets that a node needs to mount it, as "namespace/name". `name_space` is its claim's.
std::vector<std::string> SecretsOfPersistentVolume(const Json& spec, const std::string& name_space);

}  // namespace pintle::server::kube
