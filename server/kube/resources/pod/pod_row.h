// How a pod looks in a table: READY, STATUS, RESTARTS as kubectl users know them.
// Source: kube-apiserver, pkg/printers. Pure; any thread.
#pragma once

#include <vector>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

std::vector<Column> PodColumns();
std::vector<Json> PodCells(const Json& pod, absl::Time now);
std::vector<std::string_view> PodCellPaths();  // all that it reads

}  // namespace pintle::server::kube
