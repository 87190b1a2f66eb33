#include "object/times.h"

#include <gtest/gtest.h>

#include <random>

namespace pintle {
namespace {

TEST(Times, AreFormattedAsAbseilFormatsThem) {
  std::mt19937_64 random(1);
  std::vector<absl::Time> times = {absl::UnixEpoch(), absl::InfinitePast(), absl::InfiniteFuture()};
  for (int i = 0; i < 20'000; ++i) {
    const auto seconds = static_cast<int64_t>(random() % 400'000'000'000) - 100'000'000'000;
    times.push_back(absl::FromUnixSeconds(seconds) + absl::Nanoseconds(random() % 1'000'000'000));
  }
  for (const absl::Time time : times) {
    ASSERT_EQ(Rfc3339Seconds(time),
              absl::FormatTime("%E4Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone()));
    ASSERT_EQ(Rfc3339Micros(time),
              absl::FormatTime("%E4Y-%m-%dT%H:%M:%E6SZ", time, absl::UTCTimeZone()));
  }
}

}  // namespace
}  // namespace pintle
