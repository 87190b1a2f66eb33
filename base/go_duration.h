// The reader of durations, as Go's time.ParseDuration: "1h30m", "-1.5s". Any thread.
#pragma once

#include <optional>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::base {

std::optional<absl::Duration> ParseGoDuration(std::string_view text);

}  // namespace pintle::base
