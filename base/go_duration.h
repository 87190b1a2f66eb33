// The reader of durations, as Go's time.ParseDuration: "1h30m", "-1.5s". Any thread.
#pragma once

#include <optional>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::base {

std::optional<absl::Duration> ParseGoDuration(std::string_view text);

// Also "inf" and more than Go's 292 years, where earlier releases accept them. For those it logs a
// warning that names `setting`, unless that is empty.
std::optional<absl::Duration> ParseLongDuration(std::string_view text, std::string_view setting);

}  // namespace pintle::base
