#include "base/timers.h"

#include <algorithm>
#include <cstdlib>

#include "base/go_duration.h"

namespace pintle::base {
namespace {

std::string_view ReadTimerSettings() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe)
  const char* const settings = std::getenv("PINTLE_TIMERS_FOR_TESTS_ONLY");
  return settings == nullptr ? "" : settings;
}

}  // namespace

absl::Duration Timer(std::string_view name, absl::Duration usual) {
  static const std::string_view settings = ReadTimerSettings();
  return settings.empty() ? usual : TimerIn(settings, name, usual);
}

absl::Duration TimerIn(std::string_view settings, std::string_view name, absl::Duration usual) {
  while (!settings.empty()) {
    const std::string_view setting = settings.substr(0, settings.find(','));
    settings.remove_prefix(std::min(settings.size(), setting.size() + 1));
    if (!setting.starts_with(name) || !setting.substr(name.size()).starts_with('=')) continue;
    const auto value = ParseGoDuration(setting.substr(name.size() + 1));
    if (value && *value >= absl::ZeroDuration()) return std::min(*value, usual);
  }
  return usual;
}

}  // namespace pintle::base
