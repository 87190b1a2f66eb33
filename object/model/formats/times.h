// Durations, dates and times in the spellings that CEL and CRD schemas accept. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::model {

// Nanoseconds. A Go duration, or what the schema format `duration` accepts beyond it: "3 days",
// "1w".
std::optional<int64_t> ParseSchemaDuration(std::string_view text);

std::optional<absl::Time> ParseDate(std::string_view text);  // "2006-01-02"
std::optional<absl::Time> ParseRfc3339(std::string_view text);

}  // namespace pintle::model
