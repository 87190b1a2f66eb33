#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "base/byte_codec.h"
#include "base/hash64.h"
#include "kv/auth/auth_record.h"
#include "server/archive/format/coverage.h"
#include "server/archive/format/envelope.h"
#include "server/archive/format/listing.h"
#include "server/archive/format/trunk.h"
#include "server/archive/reader/replay.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {
namespace {

using testing::HasSubstr;

absl::Time Second(int64_t second) { return absl::FromUnixSeconds(1'800'000'000 + second); }

// The expected bytes are those of release 1.2.0.
TEST(Contents, KeepTheirBytes) {
  EXPECT_EQ(absl::BytesToHexString(EncodeContents({})), "120228016801");
  const std::string bytes = EncodeContents({.origin = {1, {.id = 2}, {3, 0, UINT64_MAX}},
                                            .entries = "e",
                                            .index = 4,
                                            .auth = "\xff",
                                            .has_users = true,
                                            .witness = 5,
                                            .previous_witness = 6,
                                            .previous_path = "p",
                                            .marks = {{7, absl::FromUnixMillis(-1), true}},
                                            .authors = {{8, 9, "\xff"}},
                                            .pieces = 10,
                                            .first_readable = -1});
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "0801120408022801180318ffffffffffffffffff0120042a01ff3001380540064a0170520b0fffff"
            "ffffffffffffff015a04080101ff600a68ffffffffffffffffff01720165");
  Contents back;
  ASSERT_TRUE(DecodeContents(bytes, back));
  EXPECT_EQ(EncodeContents(back), bytes);
}

TEST(Envelope, NoticesEveryFlippedBitAndEveryTruncation) {
  for (const bool encrypts : {false, true}) {
    Keys keys;
    if (encrypts) keys.Add(std::string(32, 'k'));
    const std::string bytes = Wrap("a/b", "the payload", keys);
    EXPECT_EQ(Unwrap("a/b", bytes, keys).value().payload, "the payload");
    for (size_t i = 0; i < bytes.size(); ++i) {
      std::string flipped = bytes;
      flipped[i] ^= 1;
      EXPECT_TRUE(absl::IsDataLoss(Unwrap("a/b", flipped, keys).status())) << i;
      EXPECT_TRUE(absl::IsDataLoss(Unwrap("a/b", bytes.substr(0, i), keys).status())) << i;
    }
  }
}

TEST(Envelope, AnEncryptedFileCannotBeMovedByRepairingItsChecksum) {
  Keys keys;
  keys.Add(std::string(32, 'k'));
  std::string bytes = Wrap("a/b", "the payload", keys);
  bytes[bytes.find("a/b") + 2] = 'c';
  bytes.resize(bytes.size() - 8);
  base::AppendFixed64(bytes, base::Hash64(bytes, 0));
  EXPECT_THAT(Unwrap("a/c", bytes, keys).status().ToString(),
              HasSubstr("changed after it was encrypted"));
}

TEST(Envelope, AnOlderKeyStillDecrypts) {
  Keys old_keys;
  old_keys.Add(std::string(32, 'o'));
  Keys keys;
  keys.Add(std::string(32, 'n'));
  const std::string bytes = Wrap("a", "the payload", old_keys);
  EXPECT_TRUE(IsKeyError(Unwrap("a", bytes, keys).status()));
  keys.Add(std::string(32, 'o'));
  EXPECT_EQ(Unwrap("a", bytes, keys).value().payload, "the payload");
}

TEST(Contents, KeepsTimesThatGoBack) {
  Contents decoded;
  ASSERT_TRUE(
      DecodeContents(EncodeContents({.marks = {{5, Second(9)}, {7, Second(2), true}}}), decoded));
  ASSERT_EQ(decoded.marks.size(), 2);
  EXPECT_EQ(decoded.marks[1].time, Second(2));
  EXPECT_TRUE(decoded.marks[1].is_late);
}

replica::EpochChain ChainOf(const std::vector<replica::Epoch>& epochs, uint64_t end) {
  replica::EpochChain chain;
  for (const replica::Epoch& epoch : epochs) {
    chain.end.index = epoch.start.index - 1;
    chain.Begin(epoch);
  }
  chain.end.index = end;
  return chain;
}

TEST(Contents, Format2KeepsEpochsStampsAndChanges) {
  const replica::TimeMark exact{5, Second(9), false, 3, absl::Seconds(7), absl::Seconds(2)};
  Contents contents{.marks = {exact, {7, Second(2), true}},
                    .changes = {{11, exact, "key", "value"}, {12, exact, "deleted"}},
                    .has_all_changes = true};
  contents.origin.epochs = ChainOf({{.id = 7, .start = {2}}}, 12);
  Contents decoded;
  ASSERT_TRUE(DecodeContents(EncodeContents(contents), decoded));
  EXPECT_EQ(decoded.origin.epochs, contents.origin.epochs);
  EXPECT_EQ(decoded.marks, contents.marks);
  EXPECT_EQ(decoded.changes, contents.changes);
  EXPECT_TRUE(decoded.has_all_changes);
}

TEST(FileName, HasOneSpelling) {
  const std::string start = "00000000000003-00000000000004-20270115T080000.000Z-a";
  for (const char* end : {"", "-2.1f-9-0", "-2.1f-9-30-1500", "-2.1f-9-late"}) {
    EXPECT_THAT(PathOf("s", ParseFileName(start + end).value()), testing::EndsWith(start + end));
  }
  for (const char* end : {"-", "-2.1f-9", "-0.1f-9-0", "-2.0-9-0", "-2.1F-9-0", "-02.1f-9-0",
                          "-2.1f-9-30-0", "-2.1f-9-late-5", "-2.1f-9-30-5-5", "-2.1f-9--30"})
    EXPECT_FALSE(ParseFileName(start + end)) << end;
}

TEST(Listing, PutsTheCountersAfterTheHoursAndHidesTheGuard) {
  MemoryBucket::Files stored;
  for (const char* directory : {"00000002", "20270115T08", "00000010", "other"})
    stored[std::string("s/log/") + directory + "/x"];
  stored[GuardPath("s")];
  MemoryBucket bucket(stored);
  EXPECT_THAT(*ListLogDirectories(bucket, "s"),
              testing::ElementsAre("other", "20270115T08", "00000002", "00000010"));
  const ListedFiles bases = *ListBases(bucket, "s");
  EXPECT_TRUE(bases.has_guard && bases.files.empty() && bases.strays.empty());
}

TEST(Trunk, IsTheSideThatCameFurtherInTheCommonEpochAndThenTheEarlier) {
  const replica::Epoch first{.id = 1, .start = {2}};
  const auto next = [&](uint64_t id, uint64_t index, int64_t began) {
    return ChainOf({first, {.id = id, .start = {index}, .began = Second(began)}}, 100);
  };
  const std::vector<replica::EpochChain> descending = {ChainOf({first}, 30),
                                                       next(9, 20, 5),
                                                       next(8, 10, 1),
                                                       next(6, 10, 2),
                                                       next(7, 10, 2),
                                                       ChainOf({first}, 9),
                                                       {}};
  for (size_t a = 0; a < descending.size(); ++a) {
    for (size_t b = 0; b < descending.size(); ++b)
      EXPECT_EQ(Outranks(descending[a], descending[b]), a < b) << a << " " << b;
  }
}

TEST(Coverage, OverlapsJoinAndHolesPart) {
  const std::vector<FileName> segments = {{2, 5, Second(1)},
                                          {4, 8, Second(2)},
                                          {9, 8, Second(3)},
                                          {12, 14, Second(5)},
                                          {15, 20, Second(6)}};
  const std::vector<Interval> intervals =
      IntervalsOf({{0, 1, Second(0)}, {0, 6, Second(1)}, {0, 13, Second(4)}}, SpansOf(segments));
  ASSERT_EQ(intervals.size(), 2);
  EXPECT_EQ(intervals[0].end.time, Second(3));
  EXPECT_EQ(intervals[1].end.last, 20);
  EXPECT_EQ(GapsBetween(intervals).at(0).from.revision, 8);
  EXPECT_EQ(GapsBetween(intervals).at(0).to.revision, 13);
}

// An archive with an empty base of revision 1, to which tests add segments.
class HandMadeArchive : public testing::Test {
 protected:
  HandMadeArchive() {
    const FileName base{0, 1, Second(0), 1};
    Write(PiecePath(kSeries, base, 0), {});
    Write(PathOf(kSeries, base),
          {.index = 1, .auth = kv::auth::EncodeSwitch({}), .has_users = true, .pieces = 1});
  }

  void Write(const std::string& path, const Contents& contents) {
    ASSERT_TRUE(files_.Write(path, contents).ok());
  }
  std::string AddSegment(const FileName& name, const std::string& value, Contents contents = {}) {
    for (int64_t revision = name.first; revision <= name.last; ++revision) {
      AppendEntry(contents.entries, kv::RecordKey({revision, 0}, false),
                  kv::EncodeKeyValue(kv::KeyValueView{"key", value, 2, revision, revision - 1}));
    }
    Write(PathOf(kSeries, name), contents);
    return PathOf(kSeries, name);
  }
  std::string ErrorOfNewest() {
    const Catalog catalog = Catalog::Open(files_, "").value();
    return Replay(files_, catalog.Find({}).value(), {},
                  [](const Change&) { return absl::OkStatus(); })
        .status()
        .ToString();
  }

  static constexpr char kSeries[] = "1-00000001";
  MemoryBucket::Files stored_;
  ArchiveFiles files_{std::make_shared<MemoryBucket>(stored_), {}};
};

TEST_F(HandMadeArchive, AnOverlapFromAnotherHistoryIsNamed) {
  AddSegment({2, 4, Second(1), 1}, "one");
  AddSegment({3, 5, Second(2), 2}, "one");
  EXPECT_EQ(ErrorOfNewest(), "OK");
  const std::string other = AddSegment({4, 6, Second(3), 3}, "another");
  EXPECT_THAT(ErrorOfNewest(), HasSubstr(other + " belongs to another history"));
}

TEST_F(HandMadeArchive, ASuccessorFromAnotherHistoryIsNamed) {
  AddSegment({2, 4, Second(1), 1}, "one");
  const std::string other = AddSegment({5, 6, Second(2), 2}, "another", {.previous_witness = 7});
  EXPECT_THAT(ErrorOfNewest(), HasSubstr(other + " belongs to another history"));
}

TEST_F(HandMadeArchive, AMissingChangeOfUsersIsNoticed) {
  AddSegment({2, 2, Second(1), 1}, "one", {.index = 9, .auth = kv::auth::EncodeSwitch({true, 4})});
  EXPECT_THAT(ErrorOfNewest(), HasSubstr("changed users or roles"));
}

TEST_F(HandMadeArchive, AStrayFileIsNamedUnlessItIsHidden) {
  const std::string path = AddSegment({2, 2, Second(1), 1}, "one");
  stored_[path.substr(0, path.rfind('/')) + "/.DS_Store"];
  EXPECT_EQ(ErrorOfNewest(), "OK");
  stored_[path + " (copy)"] = stored_[path];
  EXPECT_EQ(ErrorOfNewest(), "OK");
  EXPECT_THAT(Catalog::Open(files_, "")->series().strays, testing::ElementsAre(path + " (copy)"));
}

TEST_F(HandMadeArchive, WritesOfUnknownTimeAreLeftOutOnlyIfThatIsAccepted) {
  AddSegment({2, 4, Second(9), 1}, "one", {.marks = {{2, Second(1)}, {4, Second(9), true}}});
  const Catalog catalog = Catalog::Open(files_, "").value();
  EXPECT_THAT(catalog.Find({.time = Second(5)}).status().ToString(),
              HasSubstr("revisions from 3 on"));
  EXPECT_EQ(catalog.Find({.time = Second(5), .accepts_loss = true}).value().revision, 2);
  EXPECT_EQ(catalog.Find({.time = Second(9)}).value().revision, 4);
}

}  // namespace
}  // namespace pintle::server::archive
