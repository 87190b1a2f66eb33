// Kubernetes resource quantities ("500m", "128Mi", "2") as integers of thousandths.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/numeric/int128.h"
#include "client/json.h"

namespace pintle::client::controllers {

using Amount = absl::int128;  // 64 bits of thousandths end at 8 PiB

// Thousandths of the unit, rounded up; nothing when malformed. A JSON number is taken as well as a
// string.
std::optional<Amount> ParseQuantity(std::string_view text);
Amount QuantityOf(const Json& value);  // zero when absent or malformed

}  // namespace pintle::client::controllers
