#include "server/undo/history/past.h"

#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/human_units.h"

namespace pintle::server::undo {
namespace {

std::optional<absl::Time> ParseZonedTime(const std::string& text) {
  constexpr char kWithOffset[] = "%Y-%m-%d %H:%M:%E*S %Ez";
  absl::Time time;
  for (const char* format : {absl::RFC3339_full, kWithOffset, "%Y-%m-%d %H:%M:%E*S UTC",
                             absl::RFC1123_full}) {  // the last is from `kubectl describe`
    if (absl::ParseTime(format, text, &time, nullptr)) return time;
  }
  // Go, and so `helm list`, adds the zone's name.
  if (absl::ParseTime(kWithOffset, text.substr(0, text.rfind(' ')), &time, nullptr)) return time;
  return std::nullopt;
}

}  // namespace

absl::StatusOr<archive::When> ParseWhen(const std::string& text, absl::Time now) {
  if (text.empty() || text == "latest") return archive::When();
  if (int64_t revision = 0; absl::SimpleAtoi(text, &revision) && revision > 0)
    return archive::When{.revision = revision};
  if (const std::optional<absl::Time> time = ParseZonedTime(text))
    return archive::When{.time = time, .now = now};
  if (const std::optional<absl::Duration> age = base::ParseDurationWithDays(text);
      age > absl::ZeroDuration())
    return archive::When{.time = now - *age, .now = now};
  return base::WithAdvice(
      absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not a time or a revision")),
      "Use a time with its zone (2026-05-01T10:00:00Z), an age (40m, 2d), a revision, or latest.");
}

std::string DescribeState(int64_t revision, absl::Time time) {
  if (time == absl::InfiniteFuture()) return absl::StrCat("revision ", revision);
  return absl::StrCat("revision ", revision, " (", archive::TimeText(time), ")");
}

}  // namespace pintle::server::undo
