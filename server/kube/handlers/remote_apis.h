// RemoteApis: groups of the API that other servers answer for, as APIService objects say.
//
// In step with the store, and with what those servers say that they have. Owner: FaceContext.
// Threads: any. Without such objects a question costs a load.
// Source: kubernetes.io/docs/tasks/extend-kubernetes/configure-aggregation-layer
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/kube/request/group_versions.h"
#include "server/kube/storage/kept_objects.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

inline constexpr const char* kAutoManagedLabel = "kube-aggregator.kubernetes.io/automanaged";

struct RemoteApi : ApiGroupVersion {
  std::string name;           // "v1beta1.metrics.k8s.io"
  std::string backend;        // changes when the APIService is replaced or names another Service
  bool is_available = false;  // by the stored condition, which any member may have written
  Callee callee;
};

class RemoteApis {
 public:
  using List = std::vector<std::shared_ptr<const RemoteApi>>;

  // `store` outlives this.
  explicit RemoteApis(Store& store);

  // Whose is "/apis/<group>/<version>[/…]"? Null: this server's, or nobody's.
  std::shared_ptr<const RemoteApi> Find(std::string_view path);
  List All();

  // The result of this member's last check: the API's resources, or nullopt if it failed.
  void Record(const RemoteApi& api, std::optional<Json> resources);
  void DropOutdated();  // the results of backends that are gone
  bool IsCurrent(const RemoteApi& api);
  // The available APIs that this member has not checked yet.
  List Unchecked();
  std::vector<ApiGroupVersion> GroupVersions();

 private:
  std::mutex mutex_;  // guards the rest
  KeptObjects<std::shared_ptr<const RemoteApi>> apis_;
  std::map<std::string, std::shared_ptr<const Json>> checked_;  // by backend; some may be gone
};

}  // namespace pintle::server::kube
