// Log lines, with fmt's format strings:
//
//   base::LogWarning("cannot reach peer {}: {}", id, reason);
//
// They go to spdlog's default logger, which server/process/logging configures. Calling spdlog
// directly would compile its headers and fmt's formatter into every unit. Any thread.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string_view>

namespace pintle::base {

enum class LogLevel : uint8_t { kDebug, kInfo, kWarning, kError };

[[gnu::cold]] void LogFormatted(LogLevel level, fmt::string_view format,
                                fmt::format_args arguments);

template <typename... Arguments>
void LogDebug(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  LogFormatted(LogLevel::kDebug, format, fmt::make_format_args(arguments...));
}

template <typename... Arguments>
void LogInfo(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  LogFormatted(LogLevel::kInfo, format, fmt::make_format_args(arguments...));
}

template <typename... Arguments>
void LogWarning(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  LogFormatted(LogLevel::kWarning, format, fmt::make_format_args(arguments...));
}

template <typename... Arguments>
void LogError(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  LogFormatted(LogLevel::kError, format, fmt::make_format_args(arguments...));
}

// Logs the last line of a process that is about to abort, and flushes the log.
void LogFatal(std::string_view message);

}  // namespace pintle::base
