#include "server/kube/selection/change_feed.h"

#include <gtest/gtest.h>

#include "object/model/document/selectors.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

class ChangeFeedTest : public ::testing::Test {
 protected:
  struct Watch {
    LabelSelector selector;
    FeedWatcher watcher;
    int wakes = 0;
  };

  Watch& Attach(const std::string& selector, int64_t from = 1) {
    Watch& watch = watches_.emplace_back(Watch{*LabelSelector::Parse(selector), {}});
    watch.watcher = {
        {"/p/", "/p0"}, watch.selector.requirements(), [&watch] { ++watch.wakes; }, from};
    feed_.Attach(watch.watcher);
    return watch;
  }

  void Create(const std::string& node) {
    auto values = std::make_shared<SelectorValues>();
    values->Add("app", "web");
    values->Add("node", node);
    const int64_t revision = feed_.revision() + 1;
    feed_.Append({StrCat("/p/default/", revision), {revision, 0}, {}, {}, {true, values}});
    feed_.AdvanceTo(revision);
  }

  ChangeFeed feed_{"/p/", 0};
  std::deque<Watch> watches_;
};

TEST_F(ChangeFeedTest, WatchersAreRoutedByTheirRarestValue) {
  std::set<size_t> routes;
  for (int i = 0; i < 100; ++i)
    routes.insert(Attach(StrCat("app=web,node=n", i)).watcher.routes.at(0));
  EXPECT_EQ(routes.size(), 100U);
  Create("n7");
  for (int i = 0; i < 100; ++i) EXPECT_EQ(watches_[i].wakes, i == 7 ? 1 : 0) << i;
}

TEST_F(ChangeFeedTest, ASlowWatcherGetsEverythingFromTheLog) {
  Watch& slow = Attach("node=n1");
  const size_t count = ChangeFeed::kMaxExamined + 3000;
  for (size_t i = 0; i < count; ++i) Create(i < 3000 || i + 1 == count ? "n1" : "n2");
  EXPECT_EQ(slow.wakes, 1);
  EXPECT_TRUE(slow.watcher.queue.empty());
  std::vector<int64_t> revisions;
  while (!slow.watcher.live) {
    std::vector<ChangePtr> changes;
    ASSERT_TRUE(feed_.Take(slow.watcher, changes));
    for (const ChangePtr& change : changes) revisions.push_back(change->revision.main);
  }
  ASSERT_EQ(revisions.size(), 3001U);
  EXPECT_EQ(std::ranges::adjacent_find(revisions, std::greater_equal()), revisions.end());
}

TEST_F(ChangeFeedTest, TheLogIsBounded) {
  for (int i = 0; i < 1000; ++i) Create("n1");
  Watch& late = Attach("node=n1");
  feed_.Trim(/*compacted=*/-1, /*max_bytes=*/10'000);
  EXPECT_LE(feed_.bytes(), 10'000U);
  std::vector<ChangePtr> changes;
  EXPECT_FALSE(feed_.Take(late.watcher, changes));
}

}  // namespace
}  // namespace pintle::server::kube
