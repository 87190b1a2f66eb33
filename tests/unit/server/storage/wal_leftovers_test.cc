// Segments that are reused without zeros. Whatever happens to one, recovery must decide as it does
// for a segment that was filled with zeros.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/escaping.h"
#include "server/storage/log/wal.h"
#include "tests/unit/server/storage/memory_file_system.h"
#include "tests/unit/server/storage/samples.h"

namespace pintle::server::storage {
namespace {

constexpr size_t kReusedSegmentBytes = 16384;

// A log that keeps only its newest entry while it is filled, so that its files go round.
class CyclingLog {
 public:
  // Unless it reuses files, the disk counts as nearly full, so every segment begins with zeros.
  explicit CyclingLog(bool reuses_files, size_t sector_bytes = kWalAlign)
      : reuses_files_(reuses_files), sector_bytes_(sector_bytes) {
    EXPECT_TRUE(files.MakeFolder("/data").ok());
    if (!reuses_files) files.SetRoom(uint64_t{1} << 30);
    Open();
  }

  WalContents Open() {
    wal_.reset();
    WalContents contents;
    WalOptions options{.first_segment_bytes = kReusedSegmentBytes,
                       .largest_segment_bytes = kReusedSegmentBytes,
                       .sector_bytes = sector_bytes_,
                       .segment_slack_bytes = sector_bytes_,
                       .prepare_inline = true};
    if (!reuses_files_) options.keep_free_bytes = UINT64_MAX;
    wal_ = Wal::Open(files, kFolder, kIdentity, options, contents).value();
    return contents;
  }
  void Append(const std::string& payload) {
    const raft::Entry entry = MakeEntry(1, wal_->last().index.value() + 1, payload);
    EXPECT_TRUE(wal_->Append(MakeState(1, 7, 0), std::span(&entry, 1), /*sync=*/true).ok());
  }
  void Truncate() { EXPECT_TRUE(wal_->TruncateBefore(wal_->last().index).ok()); }
  // Until the next segment has its first entry.
  void FillSegment(const std::string& payload) {
    Truncate();
    for (const std::string path = NewestPath(); path == NewestPath();) Append(payload);
  }

  std::string NewestPath() {
    std::string newest;
    const auto names = files.List(kFolder);
    for (const std::string& name : names.value()) {
      if (name.ends_with(".wal")) newest = name;
    }
    return kFolder + "/" + newest;
  }
  std::string Newest() { return files.ReadWhole(NewestPath()).value(); }
  int NewestFormat() { return Newest()[8]; }
  bool AnyFileHas(const std::string& text) {
    const auto names = files.List(kFolder);
    for (const std::string& name : names.value()) {
      if (files.ReadWhole(kFolder + "/" + name)->find(text) != std::string::npos) return true;
    }
    return false;
  }

  MemoryFileSystem files;

 private:
  const bool reuses_files_;
  const size_t sector_bytes_;
  std::unique_ptr<Wal> wal_;
};

const std::string kFiller(1400, 'f');

// These bytes are docs/formats/wal.md written out.
TEST(WalLeftovers, GoldenTable) {
  Leftovers leftovers;
  leftovers.Add(std::string(512, 'a') + std::string(512, '\0') + "end");
  const std::string table = EncodeLeftovers(kIdentity, 3, leftovers);
  EXPECT_EQ(absl::BytesToHexString(table.substr(0, 28)),
            "504f4c440002000003000000b18dcca97c809e9416f475d2e8b74677");
  EXPECT_EQ(table.substr(28), std::string(512 - 28, '\0'));
  const std::string segment = EncodeSegmentHead({.segment = 3, .has_leftovers = true}) + table;
  EXPECT_EQ(segment[8], 3);
  EXPECT_EQ(DecodeLeftovers(kIdentity, 3, segment).hashes, leftovers.hashes);
  EXPECT_TRUE(DecodeLeftovers(kIdentity, 4, segment).empty());
}

TEST(WalLeftovers, AreKeptOnlyInAReusedFile) {
  for (const bool is_reused : {false, true}) {
    CyclingLog log(is_reused);
    for (int i = 0; i < 4; ++i) log.FillSegment(kFiller);
    log.FillSegment("short");
    EXPECT_EQ(log.NewestFormat(), is_reused ? 3 : 2);
    EXPECT_EQ(log.Newest().find(kFiller) != std::string::npos, is_reused);
    EXPECT_THAT(log.Open().findings, ::testing::IsEmpty());
  }
}

TEST(WalLeftovers, AreNotKeptOfASpareFileFromBeforeTheStart) {
  CyclingLog log(true);
  for (int i = 0; i < 4; ++i) log.FillSegment(kFiller);
  log.Truncate();
  ASSERT_TRUE(log.files.Exists(kFolder + "/spare.tmp"));
  log.Open();
  log.FillSegment(kFiller);
  EXPECT_EQ(log.NewestFormat(), 2);
}

TEST(WalLeftovers, AreOverwrittenWithZerosIfTheyCannotBeRead) {
  CyclingLog log(true);
  for (int i = 0; i < 4; ++i) log.FillSegment(kFiller);
  log.files.FailNextReads(1);
  log.FillSegment("short");
  EXPECT_EQ(log.NewestFormat(), 2);
  EXPECT_EQ(log.Newest().find(kFiller), std::string::npos);
}

// Large batches leave the end of each file unused.
TEST(WalLeftovers, DoNotOutlastTheFilesNextUse) {
  for (const size_t sector_bytes : {512, 4096}) {
    CyclingLog log(true, sector_bytes);
    for (int i = 0; i < 4; ++i) log.FillSegment("a secret");
    for (int i = 0; i < 4; ++i) log.FillSegment(std::string(7500, 'x'));
    EXPECT_EQ(log.NewestFormat(), 3);
    EXPECT_FALSE(log.AnyFileHas("a secret")) << sector_bytes;
  }
}

TEST(WalLeftovers, AFlippedBitInTheHeadOrTheTableCostsNoEntry) {
  for (size_t at = 0; at < 2 * kWalAlign; at += 3) {
    CyclingLog log(true);
    for (int i = 0; i < 3; ++i) log.FillSegment(kFiller);
    const WalContents before = log.Open();
    std::string bytes = log.Newest();
    ASSERT_EQ(log.NewestFormat(), 3);
    bytes[at] ^= 4;
    log.files.Plant(log.NewestPath(), bytes);
    const WalContents after = log.Open();
    ASSERT_FALSE(after.damaged) << at;
    ASSERT_EQ(after.entries, before.entries) << at;
    if (at < kSegmentHeadBytes) {
      ASSERT_EQ(after.hard_state, before.hard_state) << at;
    }
  }
}

// Old values are searched at every start, so a client has many tries at a checksum.
TEST(WalLeftovers, ABatchInsideAnOldValueIsNotBelieved) {
  for (size_t at = 0; at < kReusedSegmentBytes; at += kWalAlign) {
    CyclingLog log(true);
    for (int i = 0; i < 3; ++i) log.FillSegment(kFiller);
    log.Truncate();
    std::string batch;
    EncodeBatch(kIdentity, {.segment = 5, .offset = at},
                {.sequence = 1000, .hard_state = MakeState(9, 9, 0), .bytes = kWalAlign}, {},
                batch);
    std::string spare = log.files.ReadWhole(kFolder + "/spare.tmp").value();
    log.files.Plant(kFolder + "/spare.tmp", spare.replace(at, batch.size(), batch));
    log.FillSegment(kFiller);
    ASSERT_EQ(log.NewestPath(), SegmentPath(5));
    ASSERT_EQ(log.NewestFormat(), 3);
    const WalContents found = log.Open();
    ASSERT_THAT(found.findings, ::testing::IsEmpty()) << at;
    ASSERT_EQ(found.hard_state, MakeState(1, 7, 0)) << at;
  }
}

// The old contents are the very batches that will be written, so every hash collides.
TEST(WalLeftovers, ACollidingHashHidesNoBatch) {
  for (const size_t sector_bytes : {512, 4096}) {
    CyclingLog first(true, sector_bytes), second(true, sector_bytes);
    for (CyclingLog* log : {&first, &second}) {
      for (int i = 0; i < 3; ++i) log->FillSegment(kFiller);
      log->Truncate();
      if (log == &second) log->files.Plant(kFolder + "/spare.tmp", first.Newest());
      log->FillSegment(kFiller);
      log->Append("last");
    }
    ASSERT_EQ(second.NewestFormat(), 3);
    const WalContents found = second.Open();
    EXPECT_THAT(found.findings, ::testing::IsEmpty());
    EXPECT_EQ(found.entries, first.Open().entries);
    EXPECT_EQ(found.entries.back().bytes(), "last");
  }
}

// Writes some batches into a segment, and then loses or garbles some of their sectors, or of those
// behind them. Returns what recovery makes of it, with indexes relative to the first of them.
auto RecoverFromFaults(bool reuses_files, uint64_t seed) {
  std::mt19937_64 random(seed);
  CyclingLog log(reuses_files);
  for (int i = 0; i < 3; ++i) log.FillSegment(kFiller);
  EXPECT_EQ(log.NewestFormat(), reuses_files ? 3 : 2);
  const uint64_t last = log.Open().entries.back().id.index.value();
  const std::string before = log.Newest();
  for (uint64_t count = 1 + random() % 3; count > 0; --count)
    log.Append(std::string(random() % 1200, 'n'));
  std::string bytes = log.Newest();
  size_t first = 0;
  while (bytes[first] == before[first]) ++first;
  for (size_t at = first / kWalAlign * kWalAlign, i = 0; i < 10; ++i, at += kWalAlign) {
    const uint64_t fault = random() % (seed % 2 == 0 ? 3 : 12);
    if (fault < 2) bytes.replace(at, kWalAlign, before, at, kWalAlign);
    if (fault == 3) bytes.replace(at, kWalAlign, kWalAlign, '\x5a');
  }
  log.files.Plant(log.NewestPath(), bytes);
  const WalContents found = log.Open();
  const raft::Index floor = found.hard_state.vote_floor.index;
  const bool is_relative = floor != raft::Index() && floor != raft::kMaxIndex;
  return std::tuple(found.entries.back().id.index.value() - last, found.damaged,
                    floor.value() - (is_relative ? last : 0), found.findings.empty());
}

TEST(WalLeftovers, RecoveryDecidesAsItDoesAmongZeros) {
  int corrupt = 0, unknown_tail = 0, clean = 0;
  for (uint64_t seed = 0; seed < 600; ++seed) {
    const auto expected = RecoverFromFaults(false, seed);
    ASSERT_EQ(RecoverFromFaults(true, seed), expected) << "seed " << seed;
    corrupt += std::get<1>(expected) ? 1 : 0;
    unknown_tail += std::get<2>(expected) == raft::kMaxIndex.value() ? 1 : 0;
    clean += std::get<3>(expected) ? 1 : 0;
  }
  EXPECT_GT(std::min({corrupt, unknown_tail, clean}), 20);
}

}  // namespace
}  // namespace pintle::server::storage
