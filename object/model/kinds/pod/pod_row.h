// How a pod looks in a table: READY, STATUS, RESTARTS as kubectl users know them.
// Source: kube-apiserver, pkg/printers. Pure; any thread.
#pragma once

#include <vector>

#include "object/model/kinds/resource.h"

namespace pintle::model {

std::vector<Column> PodColumns();
std::vector<Json> PodCells(const Json& pod);
std::vector<std::string_view> PodCellPaths();  // all that it reads

}  // namespace pintle::model
