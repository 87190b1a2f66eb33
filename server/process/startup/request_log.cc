#include "server/process/startup/request_log.h"

#include <string>
#include <utility>
#include <vector>

#include "server/process/logging/logging.h"

namespace pintle::server {
namespace {

absl::Duration ThresholdOf(const Config& config, absl::Duration Config::*flag) {
  return config.*flag > absl::ZeroDuration() ? config.*flag : Config().*flag;
}

void LogRequest(const activity::Activity::Line& line) {
  const activity::SlowRequest& request = line.request;
  std::vector<LogField> fields = {
      {"took", activity::DurationText(request.took)},
      {"expected-duration", absl::FormatDuration(absl::FromChrono(line.expected))},
      {"time", request.TimeText()},
      {"api", std::string(NameOf(request.api))},
      {"request", request.sample.request},
      {"result", request.result},
      {"request-bytes", static_cast<int64_t>(request.request_bytes)},
      {"response-bytes", static_cast<int64_t>(request.response_bytes)},
      {"user", request.user},
      {"remote", request.sample.address},
      {"user-agent", request.sample.user_agent}};
  if (!request.impersonator.empty()) fields.emplace_back("impersonated-by", request.impersonator);
  if (!request.skipped.empty()) fields.emplace_back("skipped", request.skipped);
  if (line.dropped > 0) fields.emplace_back("dropped-lines", line.dropped);
  LogFields(spdlog::level::warn, line.message, fields);
}

}  // namespace

std::shared_ptr<replica::Delays> MakeDelays(const Config& config) {
  return std::make_shared<replica::Delays>(ThresholdOf(config, &Config::warning_apply_duration));
}

std::shared_ptr<activity::Activity> MakeActivity(const Config& config,
                                                 std::shared_ptr<const replica::Delays> delays) {
  const absl::Duration slow = ThresholdOf(config, &Config::warning_unary_request_duration);
  return std::make_shared<activity::Activity>(
      activity::Activity::Options{.slow_request = absl::ToChronoNanoseconds(slow),
                                  .delays = std::move(delays),
                                  .log = LogRequest});
}

void LogSlowApply(const Config& config, std::string_view operation, absl::Duration took) {
  static activity::LineLimit& limit = *new activity::LineLimit;
  if (limit.Take(activity::Clock::now()) < 0) return;
  Log(spdlog::level::warn, activity::Activity::kSlowApplyMessage,
      {{"took", activity::DurationText(absl::ToChronoNanoseconds(took))},
       {"expected-duration",
        absl::FormatDuration(ThresholdOf(config, &Config::warning_apply_duration))},
       {"request", std::string(operation)}});
}

}  // namespace pintle::server
