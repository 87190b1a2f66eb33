// Times in cron's format, as CronJobs take them: "30 4 * * mon-fri", "@daily", "@every 1h30m".
// Source: what upstream's parser (robfig/cron, version 3) accepts and says. Pure; any thread.
#pragma once

#include <string>

namespace pintle::model {

// What is wrong with it; empty when it is fine.
std::string CheckCronSchedule(const std::string& schedule);

}  // namespace pintle::model
