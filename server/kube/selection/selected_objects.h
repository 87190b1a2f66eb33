// The objects that a LabelSelector of an API object selects, for code that cannot wait. It uses the
// index once that has loaded, and scans until then. Threads: any.
#pragma once

#include <string_view>
#include <vector>

#include "net/io/executor.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// Sorted by key. `indexes` may be null; otherwise one may start to load on `executor`.
Result<std::vector<Json>> ReadSelected(const StoreView& view, const Resource& resource,
                                       std::string_view name_space, const Json& selector,
                                       IndexSet* indexes, net::Executor* executor);

}  // namespace pintle::server::kube
