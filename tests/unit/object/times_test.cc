#include "object/times.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_format.h"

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

TEST(Times, UtcTimesAreJudgedAsThoseWithAnOffset) {
  for (const char* year : {"0001", "2023", "2024"}) {
    for (int month = 0; month <= 13; ++month) {
      for (int day = 0; day <= 32; ++day) {
        for (const char* clock : {"00:00:00", "23:59:59", "24:00:00", "00:60:00", "00:00:60"}) {
          const std::string text = absl::StrFormat("%s-%02d-%02dT%s", year, month, day, clock);
          std::string utc = text + "Z", offset = text + "+00:00";
          const bool is_valid = CanonicalTime(offset).ok();
          ASSERT_EQ(CanonicalTime(utc).ok(), is_valid) << text;
          EXPECT_TRUE(!is_valid || utc == offset) << text;
        }
      }
    }
  }
}

}  // namespace
}  // namespace pintle
