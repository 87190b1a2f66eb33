#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/byte_codec.h"
#include "kv/record/memory_backend.h"
#include "server/replica/archive_feed.h"
#include "server/replica/author.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::replica {
namespace {

absl::Time TimeOfRevision(int64_t revision) { return absl::FromUnixMillis(revision / 3 * 10); }

class PinningStore : public kv::MemoryBackend {
 public:
  explicit PinningStore(uint64_t bytes) : bytes_(bytes) {}
  uint64_t pinned_bytes() const override { return bytes_; }

 private:
  const uint64_t bytes_;
};

TEST(ArchiveFeed, GivesEachRevisionItsTimeAndAuthorWhileApplyGoesOn) {
  constexpr int64_t kRevisions = 30'000;
  const auto author_of = [](int64_t revision) { return absl::StrCat("user", revision / 7 % 3); };
  ArchiveFeed feed;
  std::atomic<int64_t> applied = 0;
  const std::jthread apply([&] {
    for (int64_t revision = 1; revision <= kRevisions; applied = revision++) {
      feed.local_marks().NoteAuthor(revision, author_of(revision));
      feed.local_marks().NoteTime(revision - 1, {revision, TimeOfRevision(revision)});
    }
  });
  for (int64_t archived = 0; archived < kRevisions; feed.Release(archived)) {
    const int64_t last = std::min<int64_t>(applied, archived + 1 + archived % 50);
    const std::vector<TimeMark> marks =
        feed.local_marks().Marks(archived + 1, last, absl::InfiniteFuture());
    const std::vector<Authorship> authors = feed.local_marks().Authors(archived + 1, last);
    for (; archived < last; ++archived) {
      const auto mark = std::ranges::lower_bound(marks, archived + 1, {}, &TimeMark::revision);
      ASSERT_EQ(mark->time, TimeOfRevision(archived + 1));
      ASSERT_FALSE(mark->is_late);
      ASSERT_EQ(
          std::ranges::lower_bound(authors, archived + 1, {}, &Authorship::last_revision)->user,
          author_of(archived + 1));
    }
  }
}

TEST(ArchiveFeed, TimesThatItNeverSawAreLate) {
  ArchiveFeed feed;
  feed.local_marks().NoteTime(10, {11, absl::FromUnixSeconds(5)});
  const std::vector<TimeMark> marks = feed.local_marks().Marks(8, 12, absl::FromUnixSeconds(9));
  ASSERT_EQ(marks.size(), 3);
  EXPECT_TRUE(marks[0].is_late && !marks[1].is_late && marks[2].is_late);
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
  EXPECT_EQ(UserOf({.request_id = 1, .caller = bob, .body = body}), "bob");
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
