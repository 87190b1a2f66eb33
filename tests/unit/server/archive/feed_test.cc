#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include "base/byte_codec.h"
#include "kv/record/memory_backend.h"
#include "server/replica/archive_feed.h"
#include "server/replica/author.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::replica {
namespace {

class PinningStore : public kv::MemoryBackend {
 public:
  explicit PinningStore(uint64_t bytes) : bytes_(bytes) {}
  uint64_t pinned_bytes() const override { return bytes_; }

 private:
  const uint64_t bytes_;
};

TEST(ArchiveFeed, KeepsEveryUnreleasedRevisionWhileApplyGoesOn) {
  constexpr int64_t kRevisions = 2000;
  ArchiveFeed feed;
  std::atomic<int64_t> held = 0;
  const std::jthread apply([&](const std::stop_token& stop) {
    for (int64_t revision = 1; revision <= kRevisions; held = revision++) {
      while (feed.held_count() == ArchiveFeed::kMaxHeld && !stop.stop_requested())
        std::this_thread::yield();
      feed.Hold({std::make_shared<PinningStore>(0), revision - 1, revision});
    }
  });
  for (int64_t archived = 0; archived < kRevisions; feed.Release(++archived)) {
    while (held <= archived) std::this_thread::yield();
    ASSERT_EQ(feed.HeldAfter(archived).value_or(HeldStore()).revision, archived + 1);
  }
  EXPECT_EQ(feed.held_count(), 0);
}

TEST(ArchiveFeed, HoldsABoundedNumberOfStoresAndBytes) {
  ArchiveFeed feed;
  for (int64_t revision = 1; revision <= 100; ++revision) {
    ASSERT_TRUE(feed.NeedsHold(revision));
    feed.Hold({std::make_shared<PinningStore>(uint64_t{100} << 20), revision - 1, revision});
  }
  EXPECT_EQ(feed.held_count(), ArchiveFeed::kMaxHeld);
  feed.LimitHeld(/*store_bytes=*/uint64_t{1} << 30);
  EXPECT_EQ(feed.held_count(), 10);
  EXPECT_FALSE(feed.HeldAfter(89));
  EXPECT_TRUE(feed.HeldAfter(90));
  feed.Release(100);
  EXPECT_EQ(feed.held_count(), 0);
  EXPECT_FALSE(feed.NeedsHold(100));
}

TEST(AuthorOf, TakesTheNoteExceptFromEtcdsLog) {
  const std::string body = WithAuthorNote("alice", "");
  const auto bob = kv::auth::Caller::User("bob", 1);
  EXPECT_EQ(AuthorOf({.request_id = 1, .caller = bob, .body = body}), "alice");
  EXPECT_EQ(AuthorOf({.request_id = 0, .caller = bob, .body = body}), "bob");
  EXPECT_EQ(AuthorOf({.request_id = 1, .caller = bob, .body = WithAuthorNote("", body)}), "bob");
}

TEST(Author, KeepsItsLayoutAndNoFieldPosesAsAnother) {
  using std::string_literals::operator""s;
  const Author author{"u", "i", "c", "a", "s", "k", Author::Source::kEtcdApi};
  EXPECT_EQ(EncodeAuthor(author), "a\0u\0i\0c\0s\0k\0\1"s);
  EXPECT_EQ(CommandIdOf(author), "a5510950");
  EXPECT_EQ(EncodeAuthor({.user = "u"}), "u");
  const std::string posing = EncodeAuthor({.user = "eve", .agent = "a\0admin"s});
  EXPECT_EQ(DecodeAuthor(posing).user, "eve");
}

}  // namespace
}  // namespace pintle::server::replica
