#include "server/kube/flowcontrol/fair_semaphore.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

using ::testing::ElementsAre;

class FairSemaphoreTest : public ::testing::Test {
 protected:
  bool Acquire(int number, const std::string& user = "", size_t weight = 1) {
    const bool accepted = semaphore_.Acquire(executor_, user, weight,
                                             [this, number](FairSemaphore::PermitPtr permit) {
                                               order_.push_back(number);
                                               permits_.push_back(std::move(permit));
                                             });
    executor_.Run();
    return accepted;
  }
  void ReleaseOldest() {
    permits_.erase(permits_.begin());
    executor_.Run();
  }

  etcd::testing::FakeExecutor executor_;
  FairSemaphore semaphore_{2};
  std::vector<int> order_;
  std::vector<FairSemaphore::PermitPtr> permits_;
};

TEST_F(FairSemaphoreTest, UsersAreServedRoundRobin) {
  for (int i = 0; i < 6; ++i) EXPECT_TRUE(Acquire(i, "busy"));
  EXPECT_TRUE(Acquire(10, "other"));
  EXPECT_TRUE(Acquire(20, "third"));
  EXPECT_TRUE(Acquire(11, "other"));
  EXPECT_THAT(order_, ElementsAre(0, 1));
  while (!permits_.empty()) ReleaseOldest();
  EXPECT_THAT(order_, ElementsAre(0, 1, 2, 10, 20, 3, 11, 4, 5));
}

TEST_F(FairSemaphoreTest, AWeightAboveTheCapacityRunsAloneAndIsNotOvertaken) {
  EXPECT_TRUE(Acquire(0) && Acquire(1, "", 5) && Acquire(2) && Acquire(3));
  EXPECT_THAT(order_, ElementsAre(0));
  ReleaseOldest();
  EXPECT_THAT(order_, ElementsAre(0, 1));
  ReleaseOldest();
  EXPECT_THAT(order_, ElementsAre(0, 1, 2, 3));
}

TEST_F(FairSemaphoreTest, WaitingIsBounded) {
  EXPECT_TRUE(Acquire(0, "", 2));
  for (size_t i = 0; i < FairSemaphore::kMaxWaiting; ++i) {
    EXPECT_TRUE(Acquire(0, std::to_string(i / FairSemaphore::kMaxWaitingPerUser)));
    if (i + 1 == FairSemaphore::kMaxWaitingPerUser) {
      EXPECT_FALSE(Acquire(1, "0"));
    }
  }
  EXPECT_FALSE(Acquire(1, "new"));
  while (!permits_.empty()) ReleaseOldest();
  EXPECT_EQ(order_.size(), FairSemaphore::kMaxWaiting + 1);
}

}  // namespace
}  // namespace pintle::server::kube
