// The member's Activity, with its thresholds from the flags and its lines in the log.
#pragma once

#include <memory>
#include <string_view>

#include "absl/time/time.h"
#include "server/activity/activity.h"
#include "server/process/config/config.h"

namespace pintle::server {

std::shared_ptr<replica::Delays> MakeDelays(const Config& config);
std::shared_ptr<activity::Activity> MakeActivity(const Config& config,
                                                 std::shared_ptr<const replica::Delays> delays);
// For MemberHost::AppliedSlowly. Any thread.
void LogSlowApply(const Config& config, std::string_view operation, absl::Duration took);

}  // namespace pintle::server
