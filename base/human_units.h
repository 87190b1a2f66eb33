// Durations and sizes as people write them in settings and options. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::base {

// Go's durations, and days of 24 hours before them, as kubectl prints them: "7d", "2d3h".
std::optional<absl::Duration> ParseDurationWithDays(std::string_view text);

// A number with a unit in any case: "8GB" is decimal, and "1.5GiB" and "512Mi" are binary. "8G" is
// rejected, because Kubernetes reads it as decimal and systemd as binary.
std::optional<int64_t> ParseByteSize(std::string_view text);

}  // namespace pintle::base
