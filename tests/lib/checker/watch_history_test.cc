// Each rule of the watch checker can fail.
#include "tests/lib/checker/watch_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace pintle::history {
namespace {

using ::testing::StartsWith;

const WatchEvent kA2{2, "a", 1}, kB2{2, "b", 1}, kZ3{3, "z", 1}, kA4{4, "a", 0};

// The verdict on a watch of [a, c), which must not depend on who was first to see the changes.
std::string WatchVerdict(int64_t after, int64_t through, std::vector<WatchEvent> events) {
  const WatchResponse response{{"a", "c"}, after, through, std::move(events)};
  WatchHistory history;
  EXPECT_TRUE(history.Observe(response).ok());
  EXPECT_FALSE(history.all_checked());
  const absl::Status verdict = history.Learn({kA2, kB2, kZ3, kA4});
  EXPECT_EQ(history.Observe(response), verdict);
  return std::string(verdict.message());
}

TEST(WatchHistory, AcceptsExactlyTheMatchingChanges) {
  EXPECT_EQ(WatchVerdict(1, 4, {kA2, kB2, kA4}), "");
  EXPECT_EQ(WatchVerdict(2, 3, {}), "");
  EXPECT_EQ(WatchVerdict(3, 4, {{4, "a", 0, 0, 2}}), "");
  EXPECT_THAT(WatchVerdict(1, 2, {kA2}), StartsWith("missing event: b"));
  EXPECT_THAT(WatchVerdict(1, 2, {kB2, kA2}), StartsWith("missing event: a"));
  EXPECT_THAT(WatchVerdict(2, 4, {}), StartsWith("missing event: a"));
  EXPECT_THAT(WatchVerdict(2, 4, {kB2, kA4}), StartsWith("repeated event"));
  EXPECT_THAT(WatchVerdict(2, 3, {kZ3}), StartsWith("unexpected event"));
  EXPECT_THAT(WatchVerdict(4, 3, {}), StartsWith("progress went back"));
  EXPECT_THAT(WatchVerdict(3, 4, {{4, "a", 0, 7}}), StartsWith("wrong value"));
  EXPECT_THAT(WatchVerdict(3, 4, {{4, "a", 0, 0, 0}}), StartsWith("wrong prev_kv"));
}

TEST(WatchHistory, ChecksTheReferenceWatch) {
  EXPECT_FALSE(WatchHistory().Learn({kA2, kA4}).ok());
  EXPECT_FALSE(WatchHistory().Learn({kA2, kA2}).ok());
  EXPECT_FALSE(WatchHistory().Learn({kB2, kZ3, kA4}).ok());
}

}  // namespace
}  // namespace pintle::history
