// NodePods: what the pods of each node use: secrets, config maps, claims, accounts.
//
// In step with the pods in the store (store_follower.h), from the first question on. Of most pods
// only the node is looked for; those of a node that asks are read, once, for what a pod uses cannot
// change when it has a node. Threads: any.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "server/kube/resources/resource.h"
#include "server/kube/storage/store_follower.h"

namespace pintle::server::kube {

class NodePods {
 public:
  // `member` outlives this.
  explicit NodePods(replica::LocalMember& member);

  // `object`: "secrets/default/a"; or a pod itself: "pods/default/a".
  bool Uses(const std::string& node, std::string_view object);
  // The claims among them: "default/a".
  std::vector<std::string> ClaimsOf(const std::string& node);

 private:
  struct Pod {
    std::string node;  // empty: none yet
    int64_t create_revision = 0;
  };
  using Used = std::vector<std::string>;  // empty: the pod has not been read

  void Take(const kv::KeyValueView& pair);
  void Remove(const std::string& key);
  Used Read(const std::string& key) const;
  // Calls `use` with everything that pods of the node use, until it says true.
  template <typename Use>
  bool Visit(const std::string& node, Use use);

  replica::LocalMember& member_;
  std::mutex mutex_;                            // guards what follows
  absl::flat_hash_map<std::string, Pod> pods_;  // by their keys in the store
  absl::flat_hash_map<std::string, absl::flat_hash_map<std::string, Used>> nodes_;
  StoreFollower follower_;
};

// spec.nodeName of a pod as it is stored.
std::string NodeOfPod(std::string_view stored);
// What a pod uses, itself included; sorted.
std::vector<std::string> UsedBy(const Json& pod);
// The Secrets that a node needs to mount it, as "namespace/name". `name_space` is its claim's.
std::vector<std::string> SecretsOfPersistentVolume(const Json& spec, const std::string& name_space);

}  // namespace pintle::server::kube
