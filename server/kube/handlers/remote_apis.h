// RemoteApis: groups of the API that other servers answer for, as APIService objects say.
//
// In step with the store, and with what those servers say that they have. Owner: FaceContext.
// Threads: any. Without such objects a question costs a load.
// Source: kubernetes.io/docs/tasks/extend-kubernetes/configure-aggregation-layer
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "server/kube/storage/kept_objects.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

struct RemoteApi {
  std::string name;  // "v1beta1.metrics.k8s.io"
  std::string group, version;
  int64_t version_priority = 0;
  bool is_local = false;  // this server's own
  Callee callee;
};

class RemoteApis {
 public:
  using List = std::vector<std::shared_ptr<const RemoteApi>>;
  using Kinds = std::vector<std::shared_ptr<const Resource>>;

  // `store` outlives this.
  explicit RemoteApis(Store& store);

  // Whose is "/apis/<group>/<version>[/…]"? Null: this server's, or nobody's.
  std::shared_ptr<const RemoteApi> Find(std::string_view path);
  bool IsComplete();  // false: an APIService cannot be read at the moment
  List All();

  // The kinds that a server has, for discovery.
  void Learn(const std::string& name, Kinds kinds);
  bool Knows(const std::string& name);
  Kinds kinds();

 private:
  std::mutex mutex_;  // guards the rest
  KeptObjects<std::shared_ptr<const RemoteApi>> apis_;
  std::map<std::string, Kinds> kinds_;  // by the names of APIs; also of some that are gone
};

// What GET /apis/<group>/<version> of another server says, as rows for discovery.
RemoteApis::Kinds KindsOf(const RemoteApi& api, const Json& resource_list);

}  // namespace pintle::server::kube
