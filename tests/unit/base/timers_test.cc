#include "base/timers.h"

#include <gtest/gtest.h>

namespace pintle::base {
namespace {

TEST(Timers, OnlyAWellFormedSettingOfTheSameNameShortensATimer) {
  const absl::Duration usual = absl::Seconds(15);
  const std::pair<std::string_view, absl::Duration> rows[] = {
      {"", usual},
      {"a.b=1s", absl::Seconds(1)},
      {"a.bc=2s,,a.b=250ms,a.b=1s", absl::Milliseconds(250)},
      {"a.b=1h", usual},
      {"a.b=-1s", usual},
      {"a.b=soon", usual},
      {"a.b", usual},
      {"a=1s,xa.b=1s", usual},
  };
  for (const auto& [settings, expected] : rows)
    EXPECT_EQ(TimerIn(settings, "a.b", usual), expected) << settings;
}

}  // namespace
}  // namespace pintle::base
