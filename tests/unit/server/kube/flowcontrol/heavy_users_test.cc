#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <latch>
#include <random>
#include <thread>

#include "net/server.h"
#include "server/kube/flowcontrol/last_queue.h"
#include "server/kube/flowcontrol/user_shares.h"
#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Whether a user is heavy after a minute in which it has used `percent` of a core.
bool IsHeavyAt(int percent) {
  CpuHistory history("a user");
  CpuHistory::Clock::time_point now = CpuHistory::Clock::now();
  for (int i = 0; i < 6000; ++i)
    history.AddAt(now += milliseconds(10), std::chrono::microseconds(100 * percent));
  EXPECT_FALSE(history.HasLongSteps(now));
  EXPECT_TRUE(history.IsIdle(now + seconds(31)));
  return history.IsHeavy(now);
}

TEST(CpuHistory, MoreThanAQuarterOfACoreIsHeavy) {
  EXPECT_FALSE(IsHeavyAt(24));
  EXPECT_TRUE(IsHeavyAt(30));
}

TEST(CpuHistory, OneLongStepOnAnIoThreadIsHeavyForAWhile) {
  CpuHistory history("a user");
  const CpuHistory::Clock::time_point now = CpuHistory::Clock::now();
  history.AddAt(now, milliseconds(50), /*is_on_worker=*/true);
  EXPECT_FALSE(history.IsHeavy(now));
  history.AddAt(now, milliseconds(50));
  EXPECT_TRUE(history.IsHeavy(now + seconds(9)));
  EXPECT_FALSE(history.IsHeavy(now + seconds(11)));
}

TEST(CpuHistory, TenantsAreMeteredByUserOrNamespaceAndAcrossConnections) {
  UserShares shares({}, /*knows_users=*/true, /*meters_cpu=*/true);
  const auto of = [&](const char* name, std::vector<std::string> groups = {}) {
    return shares.Of(User{name, "", std::move(groups)})->cpu;
  };
  EXPECT_EQ(of("root", {"system:masters"}), nullptr);
  EXPECT_EQ(of("system:node:a", {"system:nodes"}), nullptr);
  EXPECT_EQ(of("system:serviceaccount:kube-system:a"), nullptr);
  of("system:serviceaccount:team:a")->Add(seconds(5));
  for (int i = 0; i < 200; ++i) EXPECT_FALSE(of(std::to_string(i).c_str())->IsHeavy());
  EXPECT_TRUE(of("system:serviceaccount:team:b")->IsHeavy());
  EXPECT_FALSE(of("system:serviceaccount:other:a")->IsHeavy());
}

TEST(LastQueue, UsersTakeTurnsAndOtherWorkRunsAfterALongStep) {
  etcd::testing::FakeExecutor loop;
  LastQueue queue;
  std::string order;
  const std::array<int, 2> users{};
  queue.Add(loop, users.data(), [&] {
    order += 'A';
    loop.Post([&] { order += '-'; });
    std::this_thread::sleep_for(milliseconds(11));
  });
  queue.Add(loop, users.data(), [&] { order += 'a'; });
  queue.Add(loop, &users[1], [&] { order += 'b'; });
  loop.Run();
  EXPECT_EQ(order, "A-");
  while (order.size() < 4) loop.Advance(absl::Seconds(1));
  EXPECT_EQ(order, "A-ba");
}

TEST(LastQueue, EveryStepRunsOnceOnItsLoopInItsUsersOrder) {
  constexpr int kUsers = 4, kSteps = 2000;
  LastQueue queue;
  net::IoThreads loops(2);
  std::array<std::array<int, 2>, kUsers> last{};  // by user and loop
  std::latch done(ptrdiff_t{kUsers} * kSteps);
  std::vector<std::jthread> threads;
  threads.reserve(kUsers);
  for (auto& own : last) {
    threads.emplace_back([&] {
      std::mt19937 random(static_cast<unsigned>(&own - last.data()));
      for (int step = 1; step <= kSteps; ++step) {
        const int loop = static_cast<int>(random() % 2);
        queue.Add(loops.executor(loop), &own, [&, loop, step] {
          EXPECT_TRUE(loops.executor(loop).OnThread());
          EXPECT_LT(std::exchange(own.at(loop), step), step);
          done.count_down();
        });
      }
    });
  }
  done.wait();
  loops.Stop();
  queue.DropWaiting();
}

}  // namespace
}  // namespace pintle::server::kube
