// What HashKV answers around compactions, on a store in memory. The snapshot thread is the test.
#include "server/replica/integrity/kv_hashes.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "kv/errors.h"
#include "server/replica/errors.h"
#include "tests/unit/kv/store_fixture.h"

namespace pintle::server::replica {
namespace {

class KvHashesTest : public kv::testing::StoreTest {
 protected:
  void SetUp() override {
    StoreTest::SetUp();
    hashes_ = std::make_unique<KvHashes>(*store_);
    for (int i = 0; i < 20; ++i) Put("key" + std::to_string(i % 7), "value");
  }
  void CompactTo(int64_t revision) {
    const auto result = Do(kv::CompactRequest{.revision = revision}).result;
    const auto& compaction = std::get<kv::CompactResult>(*result);
    hashes_->Compacted(*store_->view(), {.compact_revision = compaction.compacted_before,
                                         .revision = compaction.compacted});
  }
  std::string HashKv(int64_t revision) {
    std::string text = "waiting";
    hashes_->HashKv(revision, [&](const absl::StatusOr<KvHashes::Answer>& answer) {
      text = answer.ok() ? std::to_string(answer->hash) + " of " +
                               std::to_string(answer->compact_revision) + " to " +
                               std::to_string(answer->hash_revision) + " at " +
                               std::to_string(answer->revision)
                         : std::string(answer.status().message());
    });
    while (hashes_->busy()) EXPECT_TRUE(hashes_->Step().ok());
    return text;
  }

  std::unique_ptr<KvHashes> hashes_;
};

TEST_F(KvHashesTest, NamesTheRevisionThatWasHashedAlthoughWritesGoOn) {
  std::vector<int64_t> revisions;
  const auto note = [&](const absl::StatusOr<KvHashes::Answer>& answer) {
    revisions.push_back(answer.ok() ? answer->revision : -1);
  };
  hashes_->HashKv(0, note);
  hashes_->HashKv(15, note);
  hashes_->HashAll(note);
  while (hashes_->busy()) {
    Put("later", "value");
    ASSERT_TRUE(hashes_->Step().ok());
  }
  EXPECT_EQ(revisions, std::vector<int64_t>({21, 21, 21}));
}

TEST_F(KvHashesTest, SaysTheSameBeforeAndAfterACompactionThere) {
  const std::string before = HashKv(15);
  EXPECT_TRUE(before.ends_with(" of -1 to 15 at 21")) << before;
  CompactTo(15);
  EXPECT_EQ(HashKv(15), before);  // being made
  CompactAll();
  EXPECT_EQ(HashKv(15), before);
  EXPECT_TRUE(HashKv(16).ends_with(" of 15 to 16 at 21"));
  EXPECT_EQ(HashKv(14), kv::ErrCompacted().message());
  EXPECT_EQ(HashKv(22), kv::ErrFutureRevision().message());
  EXPECT_EQ(HashKv(0), HashKv(21));
}

TEST_F(KvHashesTest, MakesItAlsoWhenTheDeletionsAreQuicker) {
  const std::string before = HashKv(15);
  CompactTo(15);
  CompactAll();
  Put("key0", "later");
  EXPECT_EQ(HashKv(15), before.substr(0, before.rfind(' ')) + " 22");
}

TEST_F(KvHashesTest, RemembersTheNewestOnes) {
  std::vector<std::string> before;
  for (int64_t r = 5; r <= 16; ++r) {
    before.push_back(HashKv(r));
    CompactTo(r);
    CompactAll();
  }
  EXPECT_EQ(HashKv(5), kv::ErrCompacted().message());
  EXPECT_EQ(HashKv(6), kv::ErrCompacted().message());
  EXPECT_EQ(HashKv(7), before[2]);
  EXPECT_EQ(HashKv(16), before.back());
}

// The simple way is to hash everything just before each compaction.
TEST_F(KvHashesTest, DigestsGiveTheHashFromBeforeEachCompaction) {
  std::mt19937 random(7);
  std::deque<std::pair<int64_t, std::string>> expected;
  const auto without_revision = [](const std::string& text) {
    return text.substr(0, text.rfind(" at "));
  };
  for (int round = 0; round < 400; ++round) {
    for (uint32_t i = random() % 12; i > 0; --i) {
      const std::string key = "key" + std::to_string(random() % 9);
      if (random() % 40 == 0) {
        Delete(kv::testing::All());
      } else if (random() % 4 == 0) {
        Delete({key, random() % 2 == 0 ? "key9" : ""});
      } else {
        Put(key, std::string(random() % 300, static_cast<char>('a' + round % 26)));
      }
    }
    const int64_t revision = store_->view()->revision() - static_cast<int64_t>(random() % 4);
    if (revision <= store_->view()->compact_revision()) continue;
    expected.emplace_back(revision, without_revision(HashKv(revision)));
    if (expected.size() > KvHashes::kMostRemembered) expected.pop_front();
    CompactTo(revision);
    for (uint32_t i = random() % 8; i > 0; --i) ASSERT_TRUE(store_->CompactSlice().ok());
    if (random() % 3 != 0) continue;
    const auto& [asked, hash] = expected[random() % expected.size()];
    ASSERT_EQ(without_revision(HashKv(asked)), hash) << "round " << round;
  }
}

TEST_F(KvHashesTest, ACompactionReadsOnlyWhatItDeletes) {
  for (int i = 0; i < 100; ++i) Put("large" + std::to_string(i), std::string(1 << 20, 'v'));
  CompactTo(store_->view()->revision());
  int slices = 0;
  for (; hashes_->busy(); ++slices) ASSERT_TRUE(hashes_->Step().ok());
  EXPECT_LE(slices, 2);
}

TEST_F(KvHashesTest, WithoutRoomForDigestsTheOldestAreForgotten) {
  hashes_ = std::make_unique<KvHashes>(*store_, 4);
  std::map<int64_t, std::string> before;
  const auto compact = [&](int64_t revision) {
    before[revision] = HashKv(revision);
    CompactTo(revision);
    CompactAll();
  };
  compact(11);  // deletes three
  compact(14);
  EXPECT_EQ(HashKv(11), kv::ErrCompacted().message());
  EXPECT_EQ(HashKv(14), before[14]);
  compact(21);  // seven: hashed at once
  EXPECT_EQ(HashKv(21), before[21]);
}

TEST_F(KvHashesTest, WhoWaitsHearsThatTheStoreIsAnother) {
  absl::Status status;
  hashes_->HashKv(10, [&](const auto& answer) { status = answer.status(); });
  EXPECT_TRUE(hashes_->busy());
  hashes_->DropAll(ErrStopped());
  EXPECT_EQ(status, ErrStopped());
  EXPECT_FALSE(hashes_->busy());
}

TEST_F(KvHashesTest, IsBounded) {
  int refused = 0;
  for (size_t i = 0; i < KvHashes::kMostJobs + 3; ++i) {
    hashes_->HashKv(10, [&](const auto& answer) {
      refused += answer.status() == ErrTooManyRequests() ? 1 : 0;
    });
  }
  EXPECT_EQ(refused, 3);
  EXPECT_NE(HashKv(10), "waiting");
}

TEST_F(KvHashesTest, HashesEverything) {
  const auto hash_all = [this] {
    uint32_t hash = 0;
    hashes_->HashAll([&](const auto& answer) { hash = answer->hash; });
    while (hashes_->busy()) EXPECT_TRUE(hashes_->Step().ok());
    return hash;
  };
  const uint32_t before = hash_all();
  EXPECT_EQ(hash_all(), before);
  Do(kv::LeaseGrantRequest{kv::LeaseId(5), 60});
  EXPECT_NE(hash_all(), before);
}

}  // namespace
}  // namespace pintle::server::replica
