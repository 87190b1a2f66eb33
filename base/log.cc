#include "base/log.h"

#include <spdlog/spdlog.h>

#include <array>
#include <cstddef>

namespace pintle::base {

void LogFormatted(LogLevel level, fmt::string_view format, fmt::format_args arguments) {
  constexpr std::array kLevels = {spdlog::level::debug, spdlog::level::info, spdlog::level::warn,
                                  spdlog::level::err};
  const spdlog::level::level_enum spdlog_level = kLevels[static_cast<size_t>(level)];
  spdlog::logger& logger = *spdlog::default_logger_raw();
  if (!logger.should_log(spdlog_level)) return;
  logger.log(spdlog_level, spdlog::string_view_t(fmt::vformat(format, arguments)));
}

void LogFatal(std::string_view message) {
  spdlog::logger& logger = *spdlog::default_logger_raw();
  logger.log(spdlog::level::critical, spdlog::string_view_t(message));
  logger.flush();
}

}  // namespace pintle::base
