// SegmentStore against a map in memory: reads, crashes, corruption and a full disk.
#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <random>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "base/hash64.h"
#include "server/storage/fatal.h"
#include "server/storage/store/compression_guess.h"
#include "server/storage/store/unlisted_segments.h"
#include "server/storage/store/write_behind.h"
#include "tests/unit/server/storage/segment_fixture.h"

namespace pintle::server::storage {
namespace {

using ::testing::HasSubstr;

constexpr char kManifest[] = "/store/manifest";
constexpr char kSetAside[] = "/set-aside-segment";
constexpr size_t kPage = 4096;

class SegmentStoreTest : public SegmentTest {
 protected:
  void Change(const std::string& path, size_t offset, std::string_view bytes) {
    files_.Plant(path, files_.ReadWhole(path).value().replace(offset, bytes.size(), bytes));
  }
};

TEST_F(SegmentStoreTest, ReadsAsTheModelDoes) {
  std::vector<std::string> keys = {"", "k", "l", "~"};
  for (int step = 0; step < 1500; ++step) {
    const kv::BackendBatch batch = batches_.Any();
    for (const auto& op : batch.ops) keys.emplace_back(op.key);
    ASSERT_TRUE(Apply(batch).ok());
    if (batches_.Below(40) == 0) {
      ASSERT_TRUE(RunPass(batches_.Below(2) == 0).ok());
    }
    if (batches_.Below(100) == 0) {
      ASSERT_TRUE(store_->Flush().ok() && Open().ok());
    }
    const std::string first = keys[batches_.Below(keys.size())];
    const std::string last = keys[batches_.Below(keys.size())];
    ASSERT_EQ(store_->Get(first), model_.Get(first));
    if (step % 5 != 0 || last < first) continue;
    ASSERT_TRUE(PairsOf(*store_, first + '\0', last) == PairsOf(model_, first + '\0', last));
  }
  EXPECT_TRUE(EqualsModel());
}

TEST_F(SegmentStoreTest, TextIsCompressedAmongValuesThatDoNotShrink) {
  int64_t revision = 1;
  for (const auto& [random_bytes, text_bytes] :
       {std::pair<size_t, size_t>(5000, 50'000), {50'000, 5000}, {500, 500}, {200, 1000}}) {
    const uint64_t before = SegmentFileBytes();
    const size_t pairs = 1'000'000 / (random_bytes + text_bytes);
    kv::BackendBatch batch;
    for (size_t i = 0; i < pairs; ++i) {
      std::string random(random_bytes, '\0');
      for (char& byte : random) byte = static_cast<char>(batches_.Below(256));
      batch.Put(kv::RecordKey({++revision, 0}, false), random);
      batch.Put(kv::RecordKey({++revision, 0}, false), std::string(text_bytes, 't'));
    }
    ASSERT_TRUE(Apply(batch).ok() && store_->Flush().ok() && Open().ok());
    EXPECT_TRUE(EqualsModel());
    EXPECT_LT(SegmentFileBytes() - before, pairs * (random_bytes + text_bytes / 3)) << random_bytes;
  }
}

TEST(CompressionGuess, OnlyRandomBytesAreNotWorthIt) {
  std::mt19937 random(1);
  const auto worth_it = [&](unsigned first, unsigned count) {
    std::string record(20'000, '\0');
    for (char& byte : record) byte = static_cast<char>(first + random() % count);
    CompressionGuess guess;
    guess.Add(record);
    return guess.worth_it();
  };
  EXPECT_FALSE(worth_it(0, 256));
  EXPECT_TRUE(worth_it(' ', 95)) << "any ASCII";
  EXPECT_TRUE(worth_it(0xd0, 32));
}

TEST_F(SegmentStoreTest, ACrashLeavesAPrefixThatIncludesWhatIsDurable) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    store_.reset();
    ASSERT_TRUE(files_.RemoveFolder("/store").ok() && Open().ok());
    BatchMaker batches(seed);
    kv::MemoryBackend model;
    std::vector<Pairs> prefixes(1);
    for (uint64_t left = 20 + batches.Below(60); left > 0; --left) {
      const kv::BackendBatch batch = batches.Any();
      ASSERT_TRUE(model.Apply(batch).ok() && store_->Apply(batch).ok());
      prefixes.push_back(PairsOf(model).value());
      if (batches.Below(10) == 0) {
        ASSERT_TRUE(RunPass(/*thorough=*/true).ok());
      }
    }
    const kv::Sequence durable = store_->durable_sequence();
    store_.reset();
    files_.Crash();
    ASSERT_TRUE(Open().ok());
    EXPECT_EQ(store_->durable_sequence(), durable);
    EXPECT_TRUE(std::ranges::count(prefixes, PairsOf(*store_).value()) > 0) << seed;
  }
}

TEST_F(SegmentStoreTest, AFrozenReaderPinsItsSegmentsAndNoOthers) {
  Write(300);
  auto frozen = store_->NewSnapshot();
  const Pairs then = PairsOf(model_).value();
  const uint64_t pinned = SegmentFileBytes();
  Write(300);
  ASSERT_TRUE(Apply(batches_.Compaction(100)).ok() && RunPass(/*thorough=*/true).ok());
  EXPECT_EQ(SegmentFileBytes(), pinned);
  EXPECT_EQ(frozen->pinned_bytes(), pinned);
  EXPECT_EQ(store_->usage().retired_bytes, pinned);
  EXPECT_TRUE(PairsOf(*frozen).value() == then);
  frozen.reset();
  store_->RemoveRetired();
  EXPECT_EQ(SegmentFileBytes(), 0U);
  EXPECT_EQ(store_->usage().retired_bytes, 0U);
}

TEST_F(SegmentStoreTest, DeadRecordsStayDeadAfterARestartWithPinnedSegments) {
  Write(300);
  auto frozen = store_->NewSnapshot();
  ASSERT_TRUE(Apply(batches_.Compaction(70)).ok() && RunPass(/*thorough=*/true).ok());
  ASSERT_TRUE(Apply(batches_.Compaction(10)).ok() && store_->Flush().ok());
  frozen.reset();
  ASSERT_TRUE(Open().ok());
  EXPECT_TRUE(EqualsModel());
  EXPECT_LT(SegmentFileBytes(), 2 * batches_.live_bytes()) << "the start removes what was pinned";
}

TEST_F(SegmentStoreTest, RejectsARecordThatIsOutOfOrder) {
  const kv::BackendBatch batch = batches_.Records(1, 10);
  ASSERT_TRUE(store_->Apply(batch).ok());
  EXPECT_TRUE(absl::IsDataLoss(store_->Apply(batch)));
}

TEST_F(SegmentStoreTest, AMissingFileIsDataLoss) {
  Write(100);
  for (const std::string& path : {SegmentPaths()[1], std::string(kManifest)}) {
    const std::string bytes = files_.ReadWhole(path).value();
    ASSERT_TRUE(files_.Remove(path).ok());
    const absl::Status opened = Open();
    EXPECT_EQ(opened.ok(), path != kManifest);
    EXPECT_TRUE(absl::IsDataLoss(opened.ok() ? PairsOf(*store_).status() : opened)) << path;
    files_.Plant(path, bytes);
    ASSERT_TRUE(Open().ok());
    EXPECT_TRUE(EqualsModel()) << "a failed start changes nothing";
  }
  ASSERT_TRUE(Open().ok() && files_.Remove(SegmentPaths()[0]).ok());
  EXPECT_TRUE(absl::IsDataLoss(store_->Get(PairsOf(model_)->begin()->first).status()));
}

TEST_F(SegmentStoreTest, AFlippedBitIsNeverReturned) {
  Write(60);
  ASSERT_TRUE(Apply(batches_.Compaction(20)).ok() && store_->Flush().ok());
  const Pairs expected = PairsOf(model_).value();
  for (const std::string& path : {SegmentPaths()[0], std::string(kManifest)}) {
    const std::string bytes = files_.ReadWhole(path).value();
    int found = 0;
    for (size_t at = 0; at < bytes.size(); at += at + 100 < bytes.size() ? 97 : 1) {
      Change(path, at, std::string(1, static_cast<char>(bytes[at] ^ 0x80)));
      const absl::Status opened = Open();
      const absl::StatusOr<Pairs> pairs = opened.ok() ? PairsOf(*store_) : opened;
      ASSERT_TRUE(pairs.ok() ? *pairs == expected : absl::IsDataLoss(pairs.status())) << at;
      found += pairs.ok() ? 0 : 1;
      files_.Plant(path, bytes);
    }
    EXPECT_GT(found, 70) << path;
  }
}

TEST_F(SegmentStoreTest, AnotherSegmentsBytesAreDataLoss) {
  Write(1);
  Write(1);
  const std::vector<std::string> paths = SegmentPaths();
  files_.Plant(paths[0], files_.ReadWhole(paths[1]).value());
  const absl::Status opened = Open();
  EXPECT_TRUE(absl::IsDataLoss(opened.ok() ? PairsOf(*store_).status() : opened));
}

TEST_F(SegmentStoreTest, ATornCommitIsLeftOutButALostOneIsDataLoss) {
  Write(1);
  const Pairs before = PairsOf(model_).value();
  const std::string old_header = files_.ReadWhole(kManifest).value().substr(0, kPage);
  Write(1);
  const std::string whole = files_.ReadWhole(kManifest).value();
  files_.Plant(kManifest, whole.substr(0, whole.size() - kPage));
  EXPECT_TRUE(absl::IsDataLoss(Open()));
  files_.Plant(kManifest, whole.substr(0, whole.size() - 1));
  Change(kManifest, 0, old_header);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(PairsOf(*store_).value(), before);
}

TEST_F(SegmentStoreTest, SegmentsOfLostCommitsStayUntilTheStoreHasCaughtUp) {
  Write(1);
  const std::string outdated = files_.ReadWhole(kManifest).value();
  const std::vector<kv::BackendBatch> log = {batches_.Records(1, 10), batches_.Records(1, 10)};
  for (const kv::BackendBatch& batch : log) ASSERT_TRUE(Apply(batch).ok() && store_->Flush().ok());
  EXPECT_TRUE(UnlistedSegmentsIn(files_, "/store")->empty());
  std::string damaged = files_.ReadWhole(kManifest).value();
  damaged[0] ^= 1;
  damaged[outdated.size()] ^= 1;
  for (const std::string& manifest : {outdated, damaged}) {
    files_.Plant(kManifest, manifest);
    ASSERT_TRUE(Open().ok());
    kv::BackendBatch without_entry;
    without_entry.Put("lx", "y");
    ASSERT_TRUE(Apply(without_entry).ok() && store_->Flush().ok());
    store_.reset();
    EXPECT_EQ(SegmentPaths().size(), 3U);
  }
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(UnlistedSegmentsIn(files_, "/store")->size(), 2U);
  ASSERT_TRUE(store_->Apply(log[0]).ok());
  EXPECT_EQ(SegmentPaths().size(), 2U);
  ASSERT_TRUE(store_->Apply(log[1]).ok());
  EXPECT_EQ(SegmentPaths().size(), 1U);
  EXPECT_TRUE(EqualsModel());
  EXPECT_FALSE(files_.Exists(kSetAside));
}

TEST_F(SegmentStoreTest, AnUnlistedSegmentOfAnotherHistoryIsSetAside) {
  for (const int skipped_revisions : {0, 3}) {
    Write(1);
    const std::string outdated = files_.ReadWhole(kManifest).value();
    BatchMaker other = batches_;
    Write(1, 100);
    const std::string segment = files_.ReadWhole(SegmentPaths().back()).value();
    files_.Plant(kManifest, outdated);
    ASSERT_TRUE(Open().ok());
    for (int i = 0; i < skipped_revisions; ++i) other.Records(0, 0);
    ASSERT_TRUE(store_->Apply(other.Records(1, 50)).ok());
    EXPECT_EQ(files_.ReadWhole(kSetAside).value_or(""), segment);
    ASSERT_TRUE(files_.Remove(kSetAside).ok());
  }
}

TEST_F(SegmentStoreTest, ACommonPrefixDoesNotMakeAnUnlistedSegmentRedundant) {
  const std::string outdated = files_.ReadWhole(kManifest).value();
  BatchMaker other = batches_;
  Write(2, 100);
  files_.Plant(kManifest, outdated);
  ASSERT_TRUE(Open().ok());
  for (const int records : {1, 0, 1}) ASSERT_TRUE(store_->Apply(other.Records(records, 100)).ok());
  EXPECT_TRUE(files_.Exists(kSetAside));
}

TEST_F(SegmentStoreTest, AnUnlistedCopyGoesOnlyIfTheListedOneIsReadable) {
  Write(3);
  const std::string listed = SegmentPaths().back();
  const std::string copy = files_.ReadWhole(listed).value();
  for (const bool is_damaged : {false, true}) {
    files_.Plant("/store/000099.ldb", copy);
    if (is_damaged) Change(listed, 100, "damage");
    ASSERT_TRUE(Open().ok());
    EXPECT_EQ(SegmentPaths().size(), 1U);
    EXPECT_EQ(files_.ReadWhole(kSetAside).value_or(""), is_damaged ? copy : "");
  }
}

TEST_F(SegmentStoreTest, TheManifestIsBounded) {
  for (int i = 0; i < 200; ++i) {
    Write(1);
    ASSERT_TRUE(RunPass(/*thorough=*/false).ok());
    ASSERT_LE(files_.FileSize(kManifest).value(), 40000 + 5 * kPage);
  }
  ASSERT_TRUE(Open().ok());
  EXPECT_TRUE(EqualsModel());
}

TEST_F(SegmentStoreTest, WritesTheDocumentedManifest) {
  kv::BackendBatch batch;
  batch.Put(kv::RecordKey({2, 0}, false), "a");
  batch.Put(kv::RecordKey({3, 1}, true), "b");
  batch.Put("lx", "y");
  batch.sequence = kv::Sequence(7);
  ASSERT_TRUE(store_->Apply(batch).ok() && store_->Flush().ok());
  batch = {.dead = std::make_shared<std::deque<kv::DeadRecord>>(1, kv::DeadRecord{2, 0, 0, 18})};
  batch.Delete("lx");
  ASSERT_TRUE(store_->Apply(batch).ok() && store_->Flush().ok());
  const std::string file = files_.ReadWhole(kManifest).value();
  ASSERT_EQ(file.size(), 4 * kPage);
  const auto hex = [&](size_t at, size_t size) {
    return absl::BytesToHexString(file.substr(at, size));
  };
  EXPECT_EQ(hex(0, 16), "08000000000000000040000000000000");
  EXPECT_EQ(hex(kPage, 29), "150000000000000050494e544c454d4601000000000000000000000000");
  const std::string table = files_.ReadWhole("/store/000001.ldb").value();
  const auto fixed64 = [&](size_t at) {
    uint64_t number = 0;
    base::ByteReader(std::string_view(file).substr(at)).TakeFixed64(number);
    return number;
  };
  EXPECT_EQ(hex(2 * kPage + 8, 12), absl::StrFormat("07000101%02x01022502000301", table.size()));
  EXPECT_EQ(fixed64(2 * kPage + 20), base::Hash64(table.substr(table.size() - 48), 0));
  EXPECT_EQ(hex(2 * kPage + 28, 7), "0000026c780179");
  EXPECT_EQ(hex(3 * kPage, 21), "0d0000000000000007000001011202020001026c78");
  EXPECT_EQ(fixed64(4 * kPage - 8),
            base::Hash64(file.substr(3 * kPage, kPage - 8), fixed64(3 * kPage - 8)));
}

TEST_F(SegmentStoreTest, AFullDiskLosesNothingWhereverItRunsOut) {
  Write(100);
  for (uint64_t room = 0; room < 3 * kSegmentBytes; room += 1500) {
    const size_t files = SegmentPaths().size();
    files_.SetRoom(room);
    absl::Status status;
    while (status.ok()) status = Apply(batches_.Records(1, 200));
    ASSERT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_TRUE(EqualsModel());
    EXPECT_LE(SegmentPaths().size(), files + room / kSegmentBytes) << "no partial file stays";
    files_.SetRoom(MemoryFileSystem::kNever);
    ASSERT_TRUE(store_->Flush().ok());
    store_.reset();
    files_.Crash();
    ASSERT_TRUE(Open().ok());
    EXPECT_TRUE(EqualsModel());
  }
}

TEST_F(SegmentStoreTest, ACompactionGetsItOutOfAFullDisk) {
  Write(200);
  files_.SetRoom(0);
  for (int i = 0; i < 500; ++i) Apply(batches_.Records(1, 200)).IgnoreError();
  files_.SetRoom(files_.FileSize(kManifest).value() + kPage);
  ASSERT_TRUE(absl::IsResourceExhausted(store_->Flush()));
  files_.SetRoom(files_.FileSize(kManifest).value() + kPage);
  EXPECT_TRUE(absl::IsResourceExhausted(Apply(batches_.Compaction(100))));
  EXPECT_TRUE(store_->Flush().ok());
  EXPECT_EQ(SegmentFileBytes(), 0U);
}

TEST_F(SegmentStoreTest, ARewriteThatDoesNotFitIsReportedAndLeavesNothing) {
  Write(200);
  ASSERT_TRUE(Apply(batches_.Compaction(50)).ok() && store_->Flush().ok());
  const std::vector<std::string> before = SegmentPaths();
  files_.SetRoom(100);
  EXPECT_TRUE(absl::IsResourceExhausted(RunPass(/*thorough=*/true)));
  EXPECT_EQ(SegmentPaths(), before);
  files_.SetRoom(MemoryFileSystem::kNever);
  EXPECT_TRUE(RunPass(/*thorough=*/true).ok());
  EXPECT_TRUE(EqualsModel());
}

TEST_F(SegmentStoreTest, ARewriteReportsACorruptSegmentAndDoesTheOthers) {
  Write(200);
  ASSERT_TRUE(Apply(batches_.Compaction(50)).ok() && store_->Flush().ok());
  const std::string corrupt = SegmentPaths()[2];
  Change(corrupt, 10, "damage");
  ASSERT_TRUE(Open().ok());
  const absl::Status status = RunPass(/*thorough=*/true);
  EXPECT_TRUE(absl::IsDataLoss(status));
  EXPECT_THAT(std::string(status.message()), HasSubstr(corrupt));
  EXPECT_LT(store_->usage().segments.garbage_bytes, kSegmentBytes);
  Write(100);
}

TEST_F(SegmentStoreTest, AFailedSyncIsFatal) {
  static int fatal = 0;
  SetFatalListener([](std::string_view) { ++fatal; });
  for (int syncs = 0; syncs < 3; ++syncs) {
    fatal = 0;
    ASSERT_TRUE(Open().ok());
    Write(1);
    ASSERT_TRUE(store_->Apply(batches_.Records(1, 10)).ok());
    files_.FailSyncs(syncs);
    EXPECT_FALSE(store_->Flush().ok());
    files_.FailSyncs(MemoryFileSystem::kNever);
    EXPECT_FALSE(store_->Flush().ok()) << "a sync is never retried";
    EXPECT_EQ(fatal, 1);
  }
  SetFatalListener(nullptr);
}

// One thread applies, one writes and rewrites, and two read.
TEST_F(SegmentStoreTest, ConcurrentReadersSeeWhatTheModelSees) {
  WriteBehind queue(std::move(store_), [](size_t) {});
  std::mutex applying;
  std::atomic<int> comparisons = 0;
  std::vector<std::jthread> threads;
  threads.emplace_back([&](const std::stop_token& stop) {
    for (RewritePass pass; !stop.stop_requested();) {
      ASSERT_TRUE(queue.WriteNext().ok());
      if (!queue.RewriteNext(pass).value()) pass = {.thorough = !pass.thorough};
      queue.RemoveRetired();
    }
  });
  const auto read = [&](const std::stop_token& stop) {
    for (; !stop.stop_requested(); ++comparisons) {
      std::unique_lock lock(applying);
      const auto frozen = queue.NewSnapshot();
      const Pairs expected = PairsOf(model_).value();
      lock.unlock();
      ASSERT_TRUE(PairsOf(*frozen).value() == expected);
      for (const auto& [key, value] : expected) {
        if (key >= kv::kFirstStateKey || queue.Get(key).value_or("?") == value) continue;
        const std::lock_guard applied(applying);
        ASSERT_FALSE(model_.Get(key).ok()) << "only a dead record may be missing";
      }
    }
  };
  threads.emplace_back(read);
  threads.emplace_back(read);
  for (int step = 0; (step < 1000 || comparisons < 50) && !HasFailure(); ++step) {
    while (queue.waiting_bytes() > 20 * kSegmentBytes) std::this_thread::yield();
    const kv::BackendBatch batch = batches_.Any();
    const std::lock_guard lock(applying);
    ASSERT_TRUE(model_.Apply(batch).ok() && queue.Apply(batch).ok());
  }
}

TEST(DeadSetTest, ContainsWhatItsPartsContain) {
  std::mt19937 random(1);
  std::vector<kv::Revision> parts[3];  // the last is left out
  for (int64_t i = 0; i < 3000; ++i)
    parts[random() % 3].push_back({(i / 3 + 1) << (i < 2000 ? 0 : 40), i % 3 * 200});
  const DeadSet a(parts[0], 1), b(parts[1], 2);
  std::string encoded;
  DeadSet::Union(std::array{&a, &b}).AppendTo(encoded);
  base::ByteReader reader(encoded);
  const DeadSet both = DeadSet::Take(reader).value();
  EXPECT_EQ(both.count(), a.count() + b.count());
  EXPECT_EQ(both.record_bytes(), 3U);
  for (const size_t stride : {1, 7, 300}) {
    for (int part = 0; part < 3; ++part) {
      DeadSet::Cursor cursor(both);
      for (size_t i = 0; i < parts[part].size(); i += stride)
        ASSERT_EQ(cursor.Contains(parts[part][i]), part < 2) << i;
    }
  }
}

}  // namespace
}  // namespace pintle::server::storage
