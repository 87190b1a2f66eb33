// The table of group versions, built-in, custom and aggregated, from which every discovery document
// is made. Pure; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct ApiGroupVersion {
  enum class Source {
    kBuiltIn,
    kCustom,
    kAggregated,
    kLocalService,    // an APIService that names no Service
    kManagedService,  // the same, registered by a kube-apiserver for what it served
  };

  std::string group, version;
  Source source = Source::kBuiltIn;
  int64_t group_priority = 0, version_priority = 0;  // the highest comes first
  std::vector<const Resource*> resources{};          // those that this server serves
  // Those of an aggregated API, in the aggregated form. Null unless its last check succeeded.
  std::shared_ptr<const Json> remote_resources{};

  bool is_local() const { return source != Source::kAggregated; }
  bool is_stale() const { return !is_local() && remote_resources == nullptr; }
  bool operator==(const ApiGroupVersion&) const = default;
};

// The groups in discovery order, each with its versions, the preferred one first.
using DiscoveryTable = std::vector<std::vector<ApiGroupVersion>>;

// As in kube-apiserver, the forms break ties differently, and only kPlain obeys local APIServices.
enum class DiscoveryForm { kPlain, kAggregated };

// `resources` has the built-in ones first.
DiscoveryTable MakeDiscoveryTable(const std::vector<const Resource*>& resources,
                                  const std::vector<ApiGroupVersion>& api_services,
                                  DiscoveryForm form);

}  // namespace pintle::server::kube
