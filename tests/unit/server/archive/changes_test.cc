#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "bench/micro/archived_member.h"
#include "server/archive/bucket/location.h"
#include "server/archive/reader/archived_changes.h"
#include "server/archive/reader/replayed_changes.h"
#include "server/replica/author.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {
namespace {

struct DownloadsBucket final : Bucket {
  explicit DownloadsBucket(std::shared_ptr<Bucket> other) : inner(std::move(other)) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    return inner->Put(path, bytes);
  }
  absl::StatusOr<std::string> Get(const std::string& path) override {
    downloads.insert(path);
    return inner->Get(path);
  }
  absl::Status Remove(const std::string& path) override { return inner->Remove(path); }
  absl::StatusOr<Listing> List(const std::string& path) override { return inner->List(path); }
  bool LeavesMachine() override { return true; }

  std::shared_ptr<Bucket> inner;
  std::set<std::string> downloads;
};

struct OpenedChanges {
  explicit OpenedChanges(std::shared_ptr<Bucket> inner, const Keys& keys = {})
      : bucket(std::make_shared<DownloadsBucket>(std::move(inner))), files(bucket, keys) {
    bucket->downloads.clear();
  }

  std::shared_ptr<DownloadsBucket> bucket;
  ArchiveFiles files;
  Catalog catalog = Catalog::Open(files, "").value();
  ArchivedChanges changes{files, catalog, /*parallel_reads=*/0};
};

KeyFilter KeysUnder(const std::string& prefix) {
  return [prefix](std::string_view key) { return key.starts_with(prefix); };
}

std::string TextOfChange(const Change& change) {
  return absl::StrCat(change.id.revision.main, " ", std::string(change.pair.key),
                      change.id.tombstone ? " deleted" : "=", std::string(change.pair.value),
                      " by ", std::string(change.author));
}

std::string TextOfExtent(const Extent& extent) {
  std::string text;
  for (const Extent::Gap& gap : extent.gaps)
    absl::StrAppend(&text, "gap ", gap.after, "-", gap.through, "\n");
  return absl::StrCat(text, extent.rest.ok() ? "" : "ends early\n",
                      extent.earlier.ok() ? "" : "lacks values\n");
}

std::string EditsText(const ChangeSource& source, const ChangeQuery& query) {
  std::string text;
  const auto add = [&](const Change& change, const kv::KeyValue* before) {
    absl::StrAppend(&text, TextOfChange(change), before != nullptr ? ", was " + before->value : "",
                    "\n");
    return absl::OkStatus();
  };
  const Extent extent = source
                            .ReadEdits(
                                query, [](const Change&) { return true; }, add)
                            .value();
  return text + TextOfExtent(extent);
}

std::string BackwardText(const ChangeSource& source, const ChangeQuery& query, bool only_deletions,
                         int64_t limit) {
  std::string text;
  const auto add = [&](const Change& change) {
    text += TextOfChange(change) + "\n";
    return --limit > 0;
  };
  const Extent extent = source.ReadBackward(query, only_deletions, add).value();
  return text + TextOfExtent(extent);
}

std::string ValuesText(const absl::StatusOr<Values>& values) {
  std::string text;
  for (const auto& [key, pair] : values.value()) absl::StrAppend(&text, key, "=", pair.value, " ");
  return text;
}

class ChangesTest : public testing::TestWithParam<int> {
 protected:
  struct Written {
    kv::RecordId id;
    std::string encoded;
    std::string author;
  };

  void Begin() {
    member_.Start(options_);
    member_.Tick();
  }
  void Apply(const std::vector<ArchivedMember::Write>& writes, const std::string& author = "u") {
    for (const auto& op : member_.Apply(writes, author).ops)
      written_.push_back(
          {kv::ParseRecordKey(op.key).value_or(kv::RecordId()), std::string(*op.value), author});
  }
  void Archive(const std::vector<ArchivedMember::Write>& writes) {
    Apply(writes);
    member_.Tick();
  }
  void Heartbeats(int count) {
    for (int i = 0; i < count; ++i) Archive({{"heartbeat", "v"}});
  }
  std::vector<std::string> PathsWith(const std::string& part) const {
    std::vector<std::string> paths;
    for (const auto& [path, bytes] : stored_) {
      if (absl::StrContains(path, part)) paths.push_back(path);
    }
    return paths;
  }
  int64_t Below(int64_t limit) { return static_cast<int64_t>(random_() % limit); }
  std::string AnyKey() { return absl::StrCat("k", Below(1 + Below(60))); }

  void WriteAtRandom() {
    for (int64_t revisions = Below(4); revisions > 0; --revisions) {
      std::vector<ArchivedMember::Write> writes;
      for (const std::string& key : std::set{AnyKey(), AnyKey()}) {
        writes.push_back({key});
        if (!member_.Has(key) || Below(4) > 0) writes.back().value = absl::StrCat(Below(1000));
      }
      const std::string session = Below(4) == 0 ? absl::StrCat(Below(40)) : "";
      Apply(writes,
            replica::EncodeAuthor({.user = absl::StrCat("user", Below(3)), .session = session}));
    }
  }

  // A leader that does not see the last files writes others that overlap them.
  void Overlap() {
    MemoryBucket::Files earlier = stored_;
    for (int i = 0; i < 4; ++i) {
      WriteAtRandom();
      member_.Tick();
    }
    stored_.swap(earlier);
    member_.Start(options_, 4 + Below(1000));
    WriteAtRandom();
    member_.Tick();
    stored_.merge(earlier);
  }

  void CompareWithReplay() {
    const OpenedChanges opened(bucket_);
    const ChangeSource& fast = opened.changes;
    for (int i = 0; i < 15; ++i) {
      const int64_t after = Below(member_.revision());
      const ChangeQuery query{KeysUnder(AnyKey()), after, after + Below(member_.revision())};
      SCOPED_TRACE(absl::StrCat(after, " to ", query.through));
      ASSERT_EQ(EditsText(fast, query), EditsText(simple_, query));
      ASSERT_EQ(BackwardText(fast, query, i % 2 == 0, i * i),
                BackwardText(simple_, query, i % 2 == 0, i * i));
      const std::string command =
          CommandIdOf(replica::Author{.user = "user1", .session = absl::StrCat(i)});
      std::string found, expected;
      const auto add = [&](std::string& text, bool filters) {
        return [&text, &command, filters](const Change& change) {
          if (!filters || CommandIdOf(replica::DecodeAuthor(change.author)) == command)
            text += TextOfChange(change);
          return absl::OkStatus();
        };
      };
      ASSERT_TRUE(
          fast.ReadChanges({KeysUnder("none"), after, query.through, command}, add(found, false))
              .ok());
      ASSERT_TRUE(
          simple_.ReadChanges({KeysUnder(""), after, query.through}, add(expected, true)).ok());
      ASSERT_EQ(found, expected);
      ASSERT_EQ(ValuesText(fast.ValuesAt(after, query.keys)),
                ValuesText(simple_.ValuesAt(after, query.keys)));
    }
  }

  ArchiverOptions options_{.retention = absl::ZeroDuration()};
  MemoryBucket::Files stored_;
  const std::shared_ptr<MemoryBucket> bucket_ = std::make_shared<MemoryBucket>(stored_);
  ArchivedMember member_{bucket_, absl::FromUnixSeconds(1'780'000'000)};
  std::mt19937_64 random_;
  std::vector<Written> written_;
  const ReplayedChanges simple_{[this](int64_t through, const VisitChange& visit) {
    for (const Written& each : written_) {
      Change change{.id = each.id, .encoded = each.encoded, .author = each.author};
      if (each.id.revision.main <= through && kv::ParseKeyValue(each.encoded, change.pair))
        visit(change).IgnoreError();
    }
    return Extent();
  }};
};

TEST_P(ChangesTest, EqualAReplayWhateverHappensToTheIndexes) {
  random_.seed(GetParam());
  options_.base_interval = absl::Minutes(3 + Below(20));
  options_.file_bytes = 300;
  options_.index = {static_cast<size_t>(2 + Below(6)), static_cast<size_t>(2 + Below(3))};
  Begin();
  for (int tick = 0; tick < 300; ++tick) {
    WriteAtRandom();
    if (Below(20) == 0) member_.Compact();
    const bool fails = Below(25) == 0;
    if (fails) bucket_->fault = static_cast<MemoryBucket::Fault>(Below(MemoryBucket::kFaults));
    member_.Tick();
    bucket_->fault = MemoryBucket::Fault::kNone;
    if (fails) Heartbeats(2);
    if (Below(50) == 0) member_.Start(options_, 1 + Below(3));
    if (Below(50) == 0) Overlap();
  }
  Heartbeats(3);
  ASSERT_THAT(PathsWith(".group"), testing::Not(testing::IsEmpty()));
  for (const int64_t one_in : {4, 1}) {
    CompareWithReplay();
    for (const char* directory : {"/index/", "/values/"}) {
      for (const std::string& path : PathsWith(directory)) {
        if (Below(4) == 0) stored_[path].pop_back();
        if (Below(one_in) == 0) stored_.erase(path);
      }
    }
  }
  CompareWithReplay();
}
INSTANTIATE_TEST_SUITE_P(Seeds, ChangesTest, testing::Range(0, base::Rounds(12)));

TEST_F(ChangesTest, CostFewDownloadsDespiteRestarts) {
  options_.file_bytes = 1000;
  options_.look_interval = absl::Hours(1);  // each look lists up to 900 files
  for (int i = 0; i < 200; ++i) Apply({{absl::StrCat("old", i), std::string(1000, 'v')}});
  Begin();
  std::vector<ArchivedMember::Write> deletions = {{"old7"}};
  for (int i = 0; i < 330; ++i) {
    deletions.push_back({absl::StrCat("object", i)});
    Archive({{deletions.back().key, "v"}});
    Heartbeats(9);
    if (i % 40 == 20) member_.Start(options_, 1 + i % 3);
  }
  Archive(deletions);
  for (const ChangeQuery& query :
       {ChangeQuery{KeysUnder("o"), member_.revision() - 1}, ChangeQuery{KeysUnder("mistyped")},
        ChangeQuery{KeysUnder("object77")}}) {
    const OpenedChanges opened(bucket_);
    EXPECT_EQ(EditsText(opened.changes, query), EditsText(simple_, query));
    EXPECT_LE(opened.bucket->downloads.size(), 60U) << "of " << stored_.size();
  }
}

TEST_F(ChangesTest, NeedNoEarlierFileForAKeyThatTheWindowCreates) {
  Begin();
  Heartbeats(20);
  Archive({{"a", "1"}});
  Archive({{"a"}});
  const OpenedChanges opened(bucket_);
  EXPECT_EQ(EditsText(opened.changes, {KeysUnder("a"), 21}),
            "22 a=1 by u\n23 a deleted by u, was 1\n");
  EXPECT_EQ(opened.bucket->downloads.size(), 2U);
}

TEST_F(ChangesTest, CrossAGapThroughTheNextBase) {
  Begin();
  Archive({{"a", "1"}, {"b", "1"}, {"c", "1"}});
  Apply({{"a"}});
  Apply({{"b", "2"}});
  member_.Compact(/*holds=*/false);
  member_.Tick();
  Archive({{"c"}});
  const OpenedChanges opened(bucket_);
  EXPECT_EQ(EditsText(opened.changes, {KeysUnder(""), 2}),
            "4 b=2 by , was 1\n4 a deleted by , was 1\n5 c deleted by u, was 1\ngap 2-4\n");
  EXPECT_EQ(BackwardText(opened.changes, {KeysUnder("a")}, true, 1), "gap 2-4\n");
  EXPECT_EQ(BackwardText(opened.changes, {KeysUnder("c")}, true, 1), "5 c deleted by u\n");
}

TEST_F(ChangesTest, NeverGiveAnOutdatedValueForAMissingSegment) {
  Begin();
  Archive({{"a", "1"}});
  Archive({{"a", "2"}});
  Archive({{"b", "1"}});
  Archive({{"a"}, {"b"}});
  stored_.erase(PathsWith("3-00000000000003-").at(0));
  const OpenedChanges opened(bucket_);
  EXPECT_EQ(EditsText(opened.changes, {KeysUnder(""), 4}),
            "5 a deleted by u\n5 b deleted by u, was 1\nlacks values\n");
  EXPECT_EQ(EditsText(opened.changes, {KeysUnder("")}), "2 a=1 by u\nends early\n");
  EXPECT_EQ(BackwardText(opened.changes, {KeysUnder("a")}, false, 9),
            "5 a deleted by u\n2 a=1 by u\ngap 2-3\n");
  EXPECT_TRUE(absl::IsDataLoss(opened.changes.ValuesOf(4, {"a"}).status()));
}

TEST_F(ChangesTest, PassADamagedBase) {
  options_.base_interval = absl::Minutes(1);
  Begin();
  Archive({{"a", "1"}});
  Heartbeats(20);
  ASSERT_EQ(PathsWith(".pieces/").size(), 2U);
  stored_[PathsWith(".pieces/").back()].pop_back();
  EXPECT_EQ(ValuesText(OpenedChanges(bucket_).changes.ValuesOf(member_.revision(), {"a"})), "a=1 ");
}

TEST_F(ChangesTest, IncludeARevisionThatIsTooLargeToIndex) {
  options_.index = {4, 2};
  Begin();
  Heartbeats(2);
  Archive({{"a", "1"}, {"huge", std::string(kMaxIndexBytes, 'v')}});
  Heartbeats(8);
  EXPECT_EQ(PathsWith("/index/").size(), 4U);
  EXPECT_EQ(EditsText(OpenedChanges(bucket_).changes, {KeysUnder("a")}), "4 a=1 by u\n");
}

TEST_F(ChangesTest, RetentionRemovesOldIndexesAndValues) {
  options_.retention = absl::Minutes(2);
  options_.index = {4, 2};
  Begin();
  Heartbeats(10);
  const std::vector<std::string> early = PathsWith("/00000000000002-00000000000009-");
  ASSERT_EQ(early.size(), 2U);
  Heartbeats(200);
  for (const std::string& path : early) EXPECT_FALSE(stored_.contains(path)) << path;
}

TEST_F(ChangesTest, ComeFromTheIndexedSegmentWhenACopyOfTheClusterWroteAnother) {
  options_.index = {8, 2};
  Begin();
  MemoryBucket::Files copied = stored_;
  ArchivedMember copy(std::make_shared<MemoryBucket>(copied), member_.Now());
  copy.Start(options_, 2);
  for (int i = 0; i < 2; ++i) copy.Apply({{"a", "copy"}}, "u");
  copy.Tick();
  Archive({{"a", "own"}});
  Heartbeats(10);
  stored_.merge(copied);
  ASSERT_EQ(PathsWith("/00000000000002-00000000000003-").size(), 1U);
  const OpenedChanges opened(bucket_);
  EXPECT_EQ(ValuesText(opened.changes.ValuesOf(5, {"a"})), "a=own ");
  EXPECT_EQ(EditsText(opened.changes, {KeysUnder("a")}), "2 a=own by u\n");
}

TEST_F(ChangesTest, OfAMistypedNameAreNotSoughtInOldSegmentsWithoutAnIndex) {
  options_.base_interval = absl::Minutes(10);
  options_.look_interval = absl::Hours(1);  // each look lists up to 900 files
  Begin();
  Archive({{"old", "v"}});
  Heartbeats(200);
  Archive({{"old"}});
  member_.Compact();
  Heartbeats(1200);
  Archive({{"recent", "v"}});
  Archive({{"recent"}});
  member_.Compact();
  Heartbeats(200);
  const auto check = [](const OpenedChanges& opened, const char* key) {
    return opened.changes.CheckWorthSearching(KeysUnder(key), INT64_MAX);
  };
  EXPECT_TRUE(check(OpenedChanges(bucket_), "mistyped").ok());
  for (const std::string& path : PathsWith("/index/")) stored_.erase(path);
  const OpenedChanges opened(bucket_);
  EXPECT_TRUE(absl::IsNotFound(check(opened, "mistyped")));
  EXPECT_LE(opened.bucket->downloads.size(), 900U);
  EXPECT_TRUE(check(opened, "old").ok());
  EXPECT_TRUE(check(opened, "recent").ok());
}

TEST_F(ChangesTest, IndexesDoNotVouchForUnencryptedSegments) {
  const Keys keys =
      Keys::Read(PINTLE_SOURCE_DIR "/tests/unit/server/archive/testdata/archive.key").value();
  options_.index = {4, 2};
  Begin();
  Archive({{"a", "1"}});
  member_.Start(options_, 1, keys);
  Heartbeats(8);
  EXPECT_THAT(PathsWith("/values/").at(0), testing::HasSubstr("/00000000000003-"));
}

// testdata/indexed must stay as it is. Its base has a, b and c, in a piece each. Its segments have
// a=2, d=1, a=3 and the deletion of b, in two runs and their group.
TEST(GoldenIndexes, SaveDownloads) {
  const std::string data = PINTLE_SOURCE_DIR "/tests/unit/server/archive/testdata";
  const OpenedChanges opened(OpenBucket({data + "/indexed"}).value(),
                             Keys::Read(data + "/archive.key").value());
  const auto downloads = [&](const char* part) {
    return std::ranges::count_if(opened.bucket->downloads, [&](const std::string& path) {
      return absl::StrContains(path, part);
    });
  };
  EXPECT_EQ(ValuesText(opened.changes.ValuesAt(8, KeysUnder(""))), "a=3 c=1 d=1 ");
  EXPECT_EQ(downloads(".run"), 0);
  EXPECT_EQ(downloads(".pieces/"), 1);
  EXPECT_EQ(ValuesText(opened.changes.ValuesOf(6, {"a"})), "a=2 ");
  EXPECT_EQ(BackwardText(opened.changes, {KeysUnder("")}, true, 9), "8 b deleted by u\n");
  EXPECT_EQ(downloads("/log/"), 1);
}

}  // namespace
}  // namespace pintle::server::archive
