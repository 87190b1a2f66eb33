#include "server/kube/flowcontrol/heartbeats.h"

#include <gtest/gtest.h>

#include <string>

namespace pintle::server::kube {
namespace {

// How many of the third second's writes are held, with `per_second` of them from `writers` users.
int HeldHeartbeats(int per_second, int writers) {
  Heartbeats heartbeats;
  int held = 0;
  for (int i = 0; i < 3 * per_second; ++i) {
    const absl::Time now = absl::FromUnixSeconds(1000) + absl::Seconds(1) * i / per_second;
    const absl::Duration delay = heartbeats.DelayOf(std::to_string(i % writers), now);
    if (delay == absl::ZeroDuration() || i < 2 * per_second) continue;
    ++held;
    EXPECT_LE(delay, Heartbeats::kWindow);
    EXPECT_EQ((now + delay - absl::UnixEpoch()) % Heartbeats::kWindow, absl::ZeroDuration());
  }
  return held;
}

TEST(Heartbeats, ThoseOfALargeClusterLeaveTogether) { EXPECT_EQ(HeldHeartbeats(200, 2000), 200); }
TEST(Heartbeats, NoneWaitsOnAQuietCluster) { EXPECT_EQ(HeldHeartbeats(30, 300), 0); }
TEST(Heartbeats, AClientThatWritesInALoopNeverWaits) { EXPECT_EQ(HeldHeartbeats(2000, 100), 0); }

}  // namespace
}  // namespace pintle::server::kube
