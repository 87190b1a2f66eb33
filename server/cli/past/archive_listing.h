// The output of `pintle archive list`. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "server/archive/reader/catalog.h"

namespace pintle::server::cli {

std::string ArchiveTable(const std::vector<archive::Series>& all);
nlohmann::json ArchiveListJson(const std::vector<archive::Series>& all);

}  // namespace pintle::server::cli
