// The output of `pintle archive list`. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/archive/reader/catalog.h"

namespace pintle::server::cli {

std::string ArchiveTable(const std::vector<archive::Series>& all);

}  // namespace pintle::server::cli
