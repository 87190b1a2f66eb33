// The times in objects, read and written as Go's library does. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "object/json.h"

namespace pintle::inline object {

// RFC 3339, with or without a fraction → "2006-01-02T15:04:05Z". Errors are worded as Go's
// time.Parse does.
absl::Status CanonicalTime(std::string& text);
// RFC 3339 with exactly six digits of fraction → "2006-01-02T15:04:05.000000Z".
absl::Status CanonicalMicroTime(std::string& text);

std::string Rfc3339Seconds(absl::Time time);
std::string Rfc3339Micros(absl::Time time);

// RFC 3339, as leniently as Abseil reads it: for times that have been validated.
std::optional<absl::Time> ParseTime(std::string_view text);
// A time of an object; nothing when it is not there, or not one.
std::optional<absl::Time> TimeOf(const Json& timestamp);

}  // namespace pintle::inline object
