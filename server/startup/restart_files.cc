#include "server/startup/restart_files.h"

#include <system_error>
#include <utility>

#include "server/logging/logging.h"

namespace pintle::server {
namespace {

std::filesystem::file_time_type WrittenAt(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::last_write_time(path, ignored);
}

}  // namespace

RestartFiles::RestartFiles(const ApiConfig& api) {
  for (const std::string& path : {api.authentication_config, api.authorization_config}) {
    if (!path.empty()) written_[path] = WrittenAt(path);
  }
}

void RestartFiles::WarnOfChanges() {
  for (auto& [path, written] : written_) {
    const std::filesystem::file_time_type now = WrittenAt(path);
    if (std::exchange(written, now) != now)
      Log(spdlog::level::warn, "a configuration file has changed; restart the member to apply it",
          {{"file", path}});
  }
}

}  // namespace pintle::server
