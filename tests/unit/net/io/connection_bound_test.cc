#include "net/io/connection_bound.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "net/io/connection_groups.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

TEST(ConnectionGroups, FindsTheLargestGroupAsAScanDoes) {
  std::mt19937 random(1);
  ConnectionGroups groups;
  std::map<uint64_t, std::string> all;
  for (int step = 0; step < 5000; ++step) {
    const uint64_t number = random() % 40;
    if (const auto node = all.extract(number)) {
      groups.Remove(node.mapped(), number);
    } else {
      groups.Add(all[number] = std::to_string(random() % 6), number);
    }
    ASSERT_EQ(groups.size(), all.size());
    if (all.empty()) continue;
    std::map<std::string, std::set<uint64_t>> members;
    for (const auto& [each, group] : all) members[group].insert(each);
    const auto oldest_of_largest = std::ranges::max_element(
        all, {}, [&members](const auto& each) { return members.at(each.second).size(); });
    ASSERT_EQ(groups.Largest(), *members.find(oldest_of_largest->second)) << step;
  }
}

class ConnectionBoundTest : public ::testing::Test {
 protected:
  using Stage = ConnectionSlot::Stage;
  static constexpr int kLimit = 1600, kMaxBuffering = 300, kRejected = -1;

  // Returns the connection's number. Its victim stays open until the loop runs.
  int Accept(const std::string& source) {
    if (!bound_->Take()) return kRejected;
    const int number = next_++;
    open_[number] = std::make_unique<ConnectionSlot>(bound_, source, loop_,
                                                     [this, number] { open_.erase(number); });
    return number;
  }
  template <typename Then>
  int Open(const std::string& source, Then then) {
    const int number = Accept(source);
    if (number != kRejected) then(*open_.at(number));
    loop_.RunPosted();
    return number;
  }
  int OpenIn(Stage stage, const std::string& source) {
    return Open(source, [stage](ConnectionSlot& slot) { slot.SetStage(stage); });
  }
  int OpenAs(const std::string& user, const std::string& source) {
    return Open(source, [&user](ConnectionSlot& slot) { slot.Identify(user); });
  }

  ManualExecutor loop_;
  const std::shared_ptr<ConnectionBound> bound_ =
      std::make_shared<ConnectionBound>(kLimit, nullptr, kMaxBuffering);
  std::map<int, std::unique_ptr<ConnectionSlot>> open_;
  int next_ = 0;
};

TEST_F(ConnectionBoundTest, AGreedyClientLosesOnlyItsNewestConnections) {
  for (int i = 0; i < kLimit * 95 / 100; ++i) OpenAs("greedy", "a");
  const std::set<int> others = {OpenAs("other", "a"), OpenAs("greedy", "b"), OpenAs("", "a")};
  for (int i = 0; i < kLimit; ++i) ASSERT_NE(OpenAs("greedy", "a"), kRejected);
  for (int i = 0; i < kLimit * 95 / 100; ++i) ASSERT_TRUE(open_.contains(i));
  for (const int other : others) EXPECT_TRUE(open_.contains(other));
}

TEST_F(ConnectionBoundTest, AUserCountsOnceOverAllItsHosts) {
  const std::set<int> others = {OpenAs("other", "a"), OpenAs("other", "a")};
  for (int i = 0; i < 2 * kLimit; ++i) ASSERT_NE(OpenAs("greedy", std::to_string(i)), kRejected);
  for (const int other : others) EXPECT_TRUE(open_.contains(other));
}

TEST_F(ConnectionBoundTest, ManyModestClientsBehindOneAddressAreNeverClosed) {
  for (int i = 0; i < kLimit; ++i) ASSERT_NE(OpenAs(std::to_string(i / 100), "proxy"), kRejected);
  EXPECT_EQ(OpenAs("late", "proxy"), kRejected);
  EXPECT_EQ(std::ssize(open_), kLimit);
}

TEST_F(ConnectionBoundTest, AFloodCostsOnlyStrangersOfItsStageAndSource) {
  const std::set<int> others = {OpenAs("", "a"), OpenIn(Stage::kBuffering, "a"),
                                OpenIn(Stage::kAnonymous, "a"), OpenIn(Stage::kSilent, "b")};
  for (int i = 0; i < 2 * kLimit; ++i) ASSERT_NE(OpenIn(Stage::kSilent, "a"), kRejected);
  for (const int other : others) EXPECT_TRUE(open_.contains(other));
  EXPECT_EQ(std::ssize(open_), kLimit * 85 / 100);
}

TEST_F(ConnectionBoundTest, StrangersThatHoldMemoryHaveALowerLimit) {
  const int other = OpenIn(Stage::kBuffering, "b");
  for (int i = 0; i < 2 * kMaxBuffering; ++i) OpenIn(Stage::kBuffering, "a");
  EXPECT_EQ(std::ssize(open_), kMaxBuffering);
  EXPECT_TRUE(open_.contains(other));
}

TEST_F(ConnectionBoundTest, AnyMixOfFloodsLeavesRoomAndSparesModestClients) {
  std::mt19937 random(1);
  std::set<int> modest;
  for (int step = 0; step < 20'000; ++step) {
    const std::string source = std::to_string(random() % 5);
    const int number = Accept(source);
    ASSERT_NE(number, kRejected) << step;
    if (step % 50 == 0) {
      open_.at(number)->Identify(std::to_string(step));
      modest.insert(number);
    } else if (random() % 2 == 0) {
      open_.at(number)->Identify(random() % 2 == 0 ? "" : "greedy");
    } else {
      open_.at(number)->SetStage(static_cast<Stage>(random() % 3));
    }
    // A client may leave while its eviction is on the way.
    const int leaving = number - static_cast<int>(random() % 8);
    if (step % 3 == 0 && !modest.contains(leaving)) open_.erase(leaving);
    if (step % 16 == 0) loop_.RunPosted();
  }
  for (const int number : modest) ASSERT_TRUE(open_.contains(number));
  open_.clear();
  for (int i = 0; i < kLimit; ++i) ASSERT_TRUE(bound_->Take());
  EXPECT_FALSE(bound_->Take());
}

}  // namespace
}  // namespace pintle::net
