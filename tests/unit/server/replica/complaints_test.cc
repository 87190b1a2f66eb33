#include "server/replica/peers/complaints.h"

#include <gtest/gtest.h>

namespace pintle::server::replica {
namespace {

TEST(Complaints, TheSameIsSaidOnceInAWhile) {
  Complaints complaints;
  const Complaints::Clock::time_point start{};
  EXPECT_TRUE(complaints.IsNews("a: refused", start));
  for (int seconds = 0; seconds < 600; ++seconds) {
    EXPECT_FALSE(complaints.IsNews("a: refused", start + std::chrono::seconds(seconds)));
  }
  EXPECT_TRUE(complaints.IsNews("b: refused", start));
  EXPECT_TRUE(complaints.IsNews("a: refused", start + Complaints::kAgain));
}

TEST(Complaints, MakeNoLogOfTheirOwn) {
  Complaints complaints;
  for (size_t i = 0; i < 10 * Complaints::kMost; ++i) {
    EXPECT_TRUE(complaints.IsNews(std::to_string(i)));
  }
}

}  // namespace
}  // namespace pintle::server::replica
