// Json, declared only. A file that reads or builds values includes <nlohmann/json.hpp>.
#pragma once

#include <nlohmann/json_fwd.hpp>

namespace pintle::inline object {

using Json = nlohmann::json;

}  // namespace pintle::inline object
