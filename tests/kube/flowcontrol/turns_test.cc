// How many go on at once, and who comes next.
#include "server/kube/flowcontrol/turns.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "tests/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

using ::testing::ElementsAre;

class TurnsTest : public ::testing::Test {
 protected:
  bool Enter(int number, const std::string& flow = "") {
    const auto go = [this, number](Turns::TurnPtr turn) {
      came_.push_back(number);
      turns_.push_back(std::move(turn));
    };
    const bool taken = all_.Enter(executor_, go, flow);
    executor_.Run();
    return taken;
  }

  etcd::testing::FakeExecutor executor_;
  Turns all_{2};
  std::vector<int> came_;
  std::vector<Turns::TurnPtr> turns_;
};

TEST_F(TurnsTest, TurnsGoToWhoWaitsLongest) {
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(Enter(i));
  EXPECT_THAT(came_, ElementsAre(0, 1));
  EXPECT_EQ(all_.TryEnter(), nullptr);
  turns_.erase(turns_.begin());
  executor_.Run();
  EXPECT_THAT(came_, ElementsAre(0, 1, 2));
  EXPECT_EQ(all_.TryEnter(), nullptr) << "a turn that somebody waits for is not free";
  turns_.clear();
  executor_.Run();
  EXPECT_THAT(came_, ElementsAre(0, 1, 2, 3, 4));
  turns_.clear();
  EXPECT_NE(all_.TryEnter(), nullptr);
}

TEST_F(TurnsTest, WhoAsksMuchDoesNotKeepOthersFromTheirTurn) {
  for (int i = 0; i < 6; ++i) EXPECT_TRUE(Enter(i, "busy"));
  EXPECT_TRUE(Enter(10, "other"));
  EXPECT_TRUE(Enter(20, "third"));
  EXPECT_TRUE(Enter(11, "other"));
  while (!turns_.empty()) {
    turns_.erase(turns_.begin());
    executor_.Run();
  }
  EXPECT_THAT(came_, ElementsAre(0, 1, 2, 10, 20, 3, 11, 4, 5));
}

TEST_F(TurnsTest, WaitingIsBounded) {
  for (size_t i = 0; i < 2; ++i) turns_.push_back(all_.TryEnter());
  for (size_t i = 0; i < Turns::kMostWaiting; ++i) {
    EXPECT_TRUE(Enter(0, std::to_string(i / Turns::kMostOfOneFlow)));
    if (i + 1 == Turns::kMostOfOneFlow) {
      EXPECT_FALSE(Enter(1, "0"));
    }
  }
  EXPECT_FALSE(Enter(1, "new"));
  while (!turns_.empty()) {
    turns_.clear();
    executor_.Run();
  }
  EXPECT_EQ(came_.size(), Turns::kMostWaiting);
  EXPECT_TRUE(Enter(2));
}

}  // namespace
}  // namespace pintle::server::kube
