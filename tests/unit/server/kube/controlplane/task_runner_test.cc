#include "server/kube/controlplane/task_runner.h"

#include <gtest/gtest.h>

#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

class TaskRunnerTest : public ::testing::Test {
 protected:
  Task Counting(absl::Duration interval, bool runs_on_demand = false) {
    const auto run = [this](const RoundPtr& round) {
      ++rounds_;
      if (holds_) held_ = round;
    };
    return {interval, run, runs_on_demand};
  }

  etcd::testing::FakeExecutor executor_;
  etcd::testing::FakeMember member_;
  Store store_{member_, nullptr};
  int rounds_ = 0;
  bool holds_ = false;
  RoundPtr held_;
};

TEST_F(TaskRunnerTest, RoundsNeverOverlap) {
  TaskRunner runner(store_, {Counting(absl::Minutes(1), /*runs_on_demand=*/true)});
  holds_ = true;
  runner.Start(executor_);
  executor_.Run();
  runner.RunSoon();
  executor_.Advance(absl::Minutes(5));
  EXPECT_EQ(rounds_, 1);
  held_.reset();
  executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(rounds_, 2);
}

TEST_F(TaskRunnerTest, ATaskThatIsDueWaitsUntilTheMemberServes) {
  TaskRunner runner(store_, {Counting(absl::InfiniteDuration())});
  member_.lifecycle_state = replica::MemberState::kCatchingUp;
  runner.Start(executor_);
  executor_.Advance(absl::Hours(1));
  EXPECT_EQ(rounds_, 0);
  member_.CatchUp();
  executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(rounds_, 1);
  runner.RunSoon();
  executor_.Advance(absl::Hours(1));
  EXPECT_EQ(rounds_, 1);
}

}  // namespace
}  // namespace pintle::server::kube
