// The differences between two versions of an object, one field a line. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace pintle::server::cli {

// Without resourceVersion and managedFields. `shows_all`: also the status, long values and a
// Secret's.
std::vector<std::string> ObjectDifferences(const nlohmann::json& before,
                                           const nlohmann::json& after, bool shows_all);

// The field manager whose entry has changed; empty if none or several have.
std::string ManagerOfChange(const nlohmann::json& before, const nlohmann::json& after);

}  // namespace pintle::server::cli
