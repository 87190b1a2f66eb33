// testdata/version1 was written by release 1.1.0: one member, restarted once to set a key.
// testdata/version2 was written by release 1.3.0, with that key and one restart. They must stay as
// they are, and open in every later release.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "kv/record/memory_backend.h"
#include "kv/store.h"
#include "server/archive/bucket/location.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/fold.h"
#include "server/archive/reader/lead.h"
#include "server/archive/reader/own_series.h"

namespace pintle::server::archive {
namespace {

constexpr char kGoldenData[] = PINTLE_SOURCE_DIR "/tests/unit/server/archive/testdata";

class GoldenArchive : public testing::Test {
 protected:
  explicit GoldenArchive(const char* version = "version1")
      : files_(GoldenBucket(version), GoldenKeys(true)) {}

  static Keys GoldenKeys(bool accepts_unencrypted) {
    Keys keys = Keys::Read(absl::StrCat(kGoldenData, "/archive.key")).value();
    keys.accepts_unencrypted = accepts_unencrypted;
    return keys;
  }
  static std::shared_ptr<Bucket> GoldenBucket(const char* version = "version1") {
    return OpenBucket({absl::StrCat(kGoldenData, "/", version)}).value();
  }

  std::shared_ptr<const kv::ReadView> Restore(const When& when) {
    const auto backend = std::make_shared<kv::MemoryBackend>();
    Fold fold(*backend);
    const Moment moment = catalog_.Find(when).value();
    const Replayed replayed =
        Replay(files_, moment, {}, [&](const Change& change) { return fold.Add(change); }).value();
    EXPECT_EQ(fold.Finish(moment.revision, replayed), absl::OkStatus());
    return kv::Store::Open(backend, {}).value()->view();
  }

  static std::string PairsOf(const kv::ReadView& view) {
    std::string text;
    const kv::RangeResult all = view.Range({.range = {"a", "z"}}).value();
    for (const kv::EncodedKeyValue& encoded : all.kvs) {
      kv::KeyValueView pair;
      EXPECT_TRUE(kv::ParseKeyValue(*encoded, pair));
      text.append(pair.key).append("=").append(pair.value).append(" ");
    }
    return text;
  }

  // The writer's side: what it decodes from those files, it encodes to the same bytes.
  void ExpectSameEncoding() const {
    const Series& series = catalog_.series();
    for (const std::vector<FileName>* names : {&series.bases, &series.segments}) {
      for (const FileName& name : *names) {
        const std::string path = PathOf(series.name, name);
        EXPECT_EQ(EncodeContents(files_.Read(path).value()),
                  Unwrap(path, files_.bucket().Get(path).value(), files_.keys()).value().payload);
      }
    }
  }

  const ArchiveFiles files_;
  const Catalog catalog_ = Catalog::Open(files_, "").value();
};

TEST_F(GoldenArchive, RestoresEveryRevision) {
  const std::vector<std::string> expected = {
      "", "a=1 ", "a=1 b=leased ", "a=2 b=leased ", "a=2 b=leased c=3 ", "b=leased c=3 "};
  for (int64_t revision = 1; revision <= 6; ++revision)
    EXPECT_EQ(PairsOf(*Restore({.revision = revision})), expected[revision - 1]) << revision;
}

TEST_F(GoldenArchive, RestoresLeasesAndUsers) {
  const auto newest = Restore({});
  EXPECT_EQ(newest->revision(), 6);
  ASSERT_EQ(newest->Leases().size(), 1);
  EXPECT_EQ(newest->Leases()[0].granted_ttl_seconds, 900);
  EXPECT_TRUE(newest->auth().enabled());
  EXPECT_FALSE(Restore({.revision = 2})->auth().enabled());
}

TEST_F(GoldenArchive, HasTimesAndAuthors) {
  std::vector<std::string> changes;
  const auto note = [&](const Change& change) {
    if (change.pair.key == "a")
      changes.push_back(TimeText(change.time).append(" ").append(change.author));
    return absl::OkStatus();
  };
  for (const Moment& generation : catalog_.Generations())
    ASSERT_EQ(Replay(files_, generation, {.skips_base = true}, note).status(), absl::OkStatus());
  EXPECT_THAT(changes,
              testing::ElementsAre("2026-12-31T09:42:59.300Z ", "2026-12-31T09:43:00.710Z root",
                                   "2026-12-31T09:43:03.040Z root"));
  const absl::Time first_put = absl::FromUnixMillis(1'798'710'179'300);
  EXPECT_EQ(catalog_.Find({.time = first_put}).value().revision, 2);
  EXPECT_EQ(catalog_.Find({.time = first_put - absl::Milliseconds(1)}).value().revision, 1);
}

TEST_F(GoldenArchive, KeysRejectItsUnencryptedFiles) {
  const ArchiveFiles strict(GoldenBucket(), GoldenKeys(false));
  const auto replay = [&](int64_t revision) {
    Moment moment = catalog_.Find({.revision = revision}).value();
    moment.keeps_base = true;
    return Replay(strict, moment, {}, [](const Change&) { return absl::OkStatus(); }).status();
  };
  EXPECT_EQ(replay(6), absl::OkStatus());
  EXPECT_THAT(std::string(replay(2).message()), testing::HasSubstr("is not encrypted"));
}

// Up to release 1.2.0, a file does not say which settings its writer had.
TEST_F(GoldenArchive, MayBelongToAnyCluster) {
  EXPECT_EQ(FindOwnSeries(files_, {1}).value(), catalog_.series().name);
}

TEST_F(GoldenArchive, MayHaveWritesThatAnySurvivorLacks) {
  Survivor survivor{.timeline = {.id = catalog_.series().timeline(), .last_revision = 6}};
  survivor.epochs.Begin({.id = 1, .start = {20, 6}});
  EXPECT_TRUE(absl::IsFailedPrecondition(FindLead(files_, survivor).status()));
}

class GoldenArchive2 : public GoldenArchive {
 protected:
  GoldenArchive2() : GoldenArchive("version2") {}
};

TEST_F(GoldenArchive2, RestoresEveryRevisionWithItsLeases) {
  const std::vector<std::string> expected = {"", "a=1 ", "a=1 b=leased ", "a=2 b=leased ",
                                             "a=2 b=leased c=3 "};
  const std::vector<size_t> leases = {0, 0, 1, 1, 2};  // the second has no key
  for (int64_t revision = 1; revision <= 5; ++revision) {
    const auto view = Restore({.revision = revision});
    EXPECT_EQ(PairsOf(*view), expected[revision - 1]) << revision;
    EXPECT_EQ(view->Leases().size(), leases[revision - 1]) << revision;
  }
}

TEST_F(GoldenArchive2, HasEpochsAndTimes) {
  ASSERT_EQ(catalog_.series().epochs().epochs.size(), 2);
  EXPECT_EQ(catalog_.series().epochs().epochs[0].id, 0xb61beb03beea701);
  EXPECT_EQ(catalog_.series().epochs().epochs[1].parent_end.revision, 3);
  EXPECT_EQ(catalog_.Find({.time = absl::FromUnixMillis(1'799'185'713'905)}).value().revision, 2);
}

TEST_F(GoldenArchive2, CountsTheWritesThatASurvivorLacksOnlyByEpochs) {
  Survivor survivor{.timeline = {.id = catalog_.series().timeline(), .last_revision = 3}};
  EXPECT_TRUE(absl::IsFailedPrecondition(FindLead(files_, survivor).status()));
  survivor.epochs = catalog_.series().epochs().UntilRevision(3);
  EXPECT_EQ(FindLead(files_, survivor).value().count.writes, 2);
}

TEST_F(GoldenArchive, EncodesAsItDid) { ExpectSameEncoding(); }
TEST_F(GoldenArchive2, EncodesAsItDid) { ExpectSameEncoding(); }

}  // namespace
}  // namespace pintle::server::archive
