#include "server/process/logging/log_rotation.h"

#include <spdlog/sinks/base_sink.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "base/log.h"

namespace pintle::server {
namespace {

class RotatingSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit RotatingSink(std::unique_ptr<RotatingFile> file) : file_(std::move(file)) {}

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    file_->Append({line.data(), line.size()});
  }
  void flush_() override {}

 private:
  const std::unique_ptr<RotatingFile> file_;
};

}  // namespace

absl::StatusOr<LogRotation> ParseLogRotation(const std::string& json) {
  LogRotation rotation;
  if (json.empty()) return rotation;
  const auto bad = [&](std::string_view why) {
    return absl::InvalidArgumentError(
        absl::StrCat("log rotation config: ", std::string(why), ": ", json));
  };
  const nlohmann::json parsed = base::ParseJson(json);
  if (!parsed.is_object()) return bad("not a JSON object");
  for (const auto& [name, value] : parsed.items()) {
    const std::string key = absl::AsciiStrToLower(name);
    if (value.is_null()) continue;
    const bool number = value.is_number_integer() && value.get<int64_t>() >= 0;
    if (key == "maxsize" && number) {
      rotation.max_megabytes = std::clamp<int64_t>(value.get<int64_t>(), 0, 1 << 20);
    } else if (key == "maxage" && number) {
      rotation.max_age_days = std::min<int64_t>(value.get<int64_t>(), 36500);
    } else if (key == "maxbackups" && number) {
      rotation.max_backups = value.get<int64_t>();
    } else if (key == "localtime" && value.is_boolean()) {
      rotation.local_time = value.get<bool>();
    } else if (key == "maxsize" || key == "maxage" || key == "maxbackups" || key == "localtime") {
      return bad(absl::StrCat("the value of \"", name, "\" has the wrong type"));
    } else if (key != "compress" || value != false) {
      base::LogWarning("log rotation config: \"{}\" is unimplemented, and is ignored", name);
    }
  }
  if (rotation.max_megabytes == 0) rotation.max_megabytes = 100;  // as lumberjack
  return rotation;
}

absl::StatusOr<spdlog::sink_ptr> MakeRotatingSink(const std::string& path, LogRotation rotation) {
  auto file = RotatingFile::Open(path, rotation);
  if (file == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat("--log-outputs=", path, ": cannot be opened"));
  }
  return std::make_shared<RotatingSink>(std::move(file));
}

}  // namespace pintle::server
