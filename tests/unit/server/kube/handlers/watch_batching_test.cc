// When a watch sends its events at once, and when it collects them.
#include "server/kube/flowcontrol/watch_batching.h"

#include "object/text.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::IsEmpty;

class WatchBatchingTest : public FaceTest {
 protected:
  static constexpr int kWatches = 100;

  void OpenWatches(int connections) {
    for (int i = 0; i < kWatches; ++i) {
      peer_ = StrCat("10.0.0.1:", 50000 + i % connections);
      Watch(std::string(kMaps) + "?watch=1");
    }
  }

  // Each write is one event for each watch.
  void WriteFor(int64_t seconds, size_t events_per_second) {
    for (int64_t second = 0; second < seconds; ++second) {
      for (size_t events = 0; events < events_per_second; events += kWatches) Create(kMaps);
      executor_.Advance(WatchBatching::kWindow);
      now_ += absl::Seconds(1);
    }
  }

  void Create(const std::string& path) {
    Must(201, "POST", path, {{"metadata", {{"name", StrCat("a", ++created_)}}}});
  }

  bool SendsAtOnce() {
    const auto watch = Watch("/api/v1/namespaces?watch=1");
    watch->TakeFrames();
    Create("/api/v1/namespaces");
    Create("/api/v1/namespaces");
    return watch->TakeFrames().size() == 2;
  }

  int created_ = 0;
};

constexpr size_t kBusy = WatchBatching::kMinEventsPerSecond;
constexpr int64_t kSustained = WatchBatching::kMinBusySeconds;

TEST_F(WatchBatchingTest, SendsAtOnceWhateverOneClientDoes) {
  OpenWatches(/*connections=*/4);
  WriteFor(2 * kSustained, 2 * kBusy);
  EXPECT_TRUE(SendsAtOnce());
}

TEST_F(WatchBatchingTest, SendsAtOnceToManyClientsWithFewEvents) {
  OpenWatches(kWatches);
  WriteFor(2 * kSustained, kBusy / 2);
  EXPECT_TRUE(SendsAtOnce());
}

TEST_F(WatchBatchingTest, SendsAtOnceDuringBursts) {
  OpenWatches(kWatches);
  for (int burst = 0; burst < 3; ++burst) {
    WriteFor(kSustained - 1, kBusy);
    EXPECT_TRUE(SendsAtOnce());
    now_ += absl::Seconds(1);
  }
}

TEST_F(WatchBatchingTest, CollectsEventsOnlyWhileTheLoadLasts) {
  OpenWatches(kWatches);
  WriteFor(kSustained, kBusy);
  EXPECT_FALSE(SendsAtOnce());
  now_ += absl::Seconds(1);
  EXPECT_TRUE(SendsAtOnce());
}

TEST_F(WatchBatchingTest, AllWatchesSendAtTheSameMoment) {
  OpenWatches(kWatches);
  WriteFor(kSustained, kBusy);
  const auto spaces = Watch("/api/v1/namespaces?watch=1");
  const auto secrets = Watch("/api/v1/secrets?watch=1");
  spaces->TakeFrames();
  const absl::Duration step = WatchBatching::kWindow / 4;
  now_ = absl::FromUnixSeconds(absl::ToUnixSeconds(now_));
  for (const char* path :
       {"/api/v1/namespaces", "/api/v1/namespaces", "/api/v1/namespaces/default/secrets"}) {
    Create(path);
    now_ += step;
    executor_.Advance(step);
  }
  EXPECT_THAT(spaces->body(), IsEmpty());
  EXPECT_THAT(secrets->body(), IsEmpty());
  executor_.Advance(step);
  EXPECT_EQ(spaces->TakeFrames().size(), 2U);
  EXPECT_EQ(secrets->TakeFrames().size(), 1U);
}

TEST_F(WatchBatchingTest, AWatchThatEndsSendsWhatItHasCollected) {
  OpenWatches(kWatches);
  WriteFor(kSustained, kBusy);
  const auto watch = Watch("/api/v1/secrets?watch=1");
  Create("/api/v1/namespaces/default/secrets");
  ASSERT_THAT(watch->body(), IsEmpty());
  watch->shut_down();
  EXPECT_EQ(watch->TakeFrames().size(), 1U);
  EXPECT_TRUE(watch->finished());
}

}  // namespace
}  // namespace pintle::server::kube::testing
