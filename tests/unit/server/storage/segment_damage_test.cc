// A kv::Store on damaged segments: what is lost, what is served, and what copies restore.
#include <gmock/gmock.h>

#include <bit>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "base/crc32c.h"
#include "base/hash64.h"
#include "kv/errors.h"
#include "kv/record/gap.h"
#include "kv/store.h"
#include "server/replica/damage/missing_records.h"
#include "server/storage/store/key_list.h"
#include "server/storage/store/table_block.h"
#include "tests/unit/server/storage/segment_fixture.h"

namespace pintle::server::storage {
namespace {

class SegmentDamageTest : public SegmentTest {
 protected:
  static constexpr int kKeys = 90;

  static std::string Key(int i) { return absl::StrFormat("/registry/key-%03d", i); }

  // Three segments of about seven blocks, with leases, deletions and text that compresses.
  void SetUp() override {
    Restart();
    ASSERT_TRUE(kv_->Apply(kv::LeaseGrantRequest{kv::LeaseId(7), 60}).result.ok());
    for (int i = 0; i < kKeys; ++i) {
      std::string value(900, 'v');
      for (size_t at = 0; at < (i / 10 % 2 == 0 ? 900U : 300U); ++at)
        value[at] = static_cast<char>(batches_.Below(256));
      ASSERT_TRUE(Run(kv::PutRequest{Key(i), value, kv::LeaseId(i % 3 == 0 ? 7 : 0)}).ok());
      ASSERT_TRUE(i % 10 != 9 || Run(kv::DeleteRangeRequest{{Key(i - 1), {}}}).ok());
      ASSERT_TRUE(i % 30 != 29 || store_->Flush().ok());
    }
    records_ = PairsOf(*store_, "", "l").value();
    path_ = SegmentPaths()[1];
    intact_ = files_.ReadWhole(path_).value();
  }

  void Restart() {
    kv_.reset();
    SegmentStoreOptions options = Options();
    options.segment_bytes = 1 << 20;
    store_ = SegmentStore::Open(options).value();
    kv_ = kv::Store::Open(*store_, {.value_cache_bytes = 0, .opens_with_gaps = true}).value();
  }
  absl::Status Run(const kv::Command& command) {
    absl::Status status = kv_->Apply(command).result.status();
    EXPECT_TRUE(kv_->Write(kv_->sequence() + 1, 1).ok());
    kv_->Publish();
    while (kv_->CompactSlice().value()) continue;
    return status;
  }
  void Flip(std::initializer_list<size_t> offsets) {
    std::string bytes = intact_;
    for (const size_t offset : offsets) bytes[offset] ^= 4;
    files_.Plant(path_, bytes);
    Restart();
  }
  // A fourth segment, which the other functions then refer to.
  void AddSegment(const std::vector<std::string>& values) {
    int key = kKeys;
    for (const std::string& value : values)
      ASSERT_TRUE(Run(kv::PutRequest{Key(key++), value}).ok());
    ASSERT_TRUE(store_->Flush().ok());
    records_ = PairsOf(*store_, "", "l").value();
    path_ = SegmentPaths().back();
    intact_ = files_.ReadWhole(path_).value();
  }
  std::string Noise(size_t size) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(batches_.Below(256));
    return bytes;
  }
  size_t CountLostWith(const std::string& bytes) {
    files_.Plant(path_, bytes);
    Restart();
    return CountLost();
  }
  size_t InKeyList() const { return intact_.size() - 100; }
  absl::StatusOr<kv::RangeResult> Get(int i) { return kv_->view()->Range({.range = {Key(i), {}}}); }
  std::vector<std::string> KeysAndVersions() {
    const auto all =
        kv_->view()->Range({.range = {std::string("/"), std::string("0")}, .keys_only = true});
    std::vector<std::string> keys;
    for (const kv::EncodedKeyValue& pair : all.value().kvs) keys.emplace_back(*pair);
    return keys;
  }
  DamagedSegment Examine() { return store_->Examine(2, /*reread=*/true).value(); }
  std::vector<RecordBuffer::Record> Copies() const {
    std::vector<RecordBuffer::Record> copies;
    for (const auto& [key, value] : records_)
      copies.push_back({*kv::ParseRecordKey(key), base::SharedBytes(value)});
    return copies;
  }
  // Checks that each record is either read as it was written, or lies in a gap.
  size_t CountLost() {
    Pairs left = records_;
    size_t lost = 0;
    const auto read = [&](std::string_view key, std::string_view value) {
      return !left.empty() && left.begin()->second == value && left.erase(std::string(key)) == 1;
    };
    const auto skip = [&](const kv::Gap& gap, const absl::Status&) {
      EXPECT_TRUE(!gap.record || gap.record->Matches(left.begin()->second));
      lost += std::erase_if(left, [&](const auto& pair) {
        if (!gap.span.Contains(kv::ParseRecordKey(pair.first)->revision)) return false;
        return kv::IsUnreadable(store_->Get(pair.first).status());
      });
      return true;
    };
    EXPECT_TRUE(kv::ScanAroundGaps(*store_, {{}, kv::kLastRevision}, read, skip).ok());
    EXPECT_EQ(left.size(), 0U);
    return lost;
  }

  std::unique_ptr<kv::Store> kv_;
  Pairs records_;
  std::string path_, intact_;  // of the middle segment
};

TEST_F(SegmentDamageTest, AFlippedBitCostsAtMostOneBlocksValuesAndNoKey) {
  const std::vector<std::string> keys = KeysAndVersions();
  const int64_t size = kv_->size_bytes();
  int harmful = 0;
  for (size_t at = 0; at < intact_.size(); at += at + 1200 < intact_.size() ? 701 : 23) {
    Flip({at});
    const size_t lost = CountLost();
    ASSERT_LE(lost, 6U) << at;
    ASSERT_TRUE(lost == 0 || (store_->TakeNoticed() && Examine().missing == lost)) << at;
    ASSERT_EQ(KeysAndVersions(), keys) << at;
    ASSERT_EQ(kv_->size_bytes(), size);
    harmful += lost > 0 ? 1 : 0;
  }
  EXPECT_GT(harmful, 15);
}

TEST_F(SegmentDamageTest, ATruncatedFileKeepsItsFirstBlocks) {
  files_.Plant(path_, intact_.substr(0, intact_.size() * 2 / 3));
  Restart();
  EXPECT_THAT(CountLost(), ::testing::AllOf(::testing::Gt(0U), ::testing::Lt(25U)));
}

TEST_F(SegmentDamageTest, ADeletionBeforeUnknownKeysStillShowsWhatACompactionRemoves) {
  const auto kept_by_compactions = [&] {
    std::map<int64_t, std::vector<int64_t>> kept;
    for (int64_t compacted = 2; compacted < 100; ++compacted) {
      std::vector<RecordBuffer::Record> copies = Copies();
      copies.resize(30);  // of the first segment
      replica::DropCompacted(copies, compacted, *kv_->view());
      for (const auto& copy : copies) kept[compacted].push_back(copy.id.revision.main);
    }
    return kept;
  };
  const auto without_damage = kept_by_compactions();
  ASSERT_LT(without_damage.at(99).size(), 30U);
  files_.Plant(path_, "");
  Restart();
  ASSERT_TRUE(kv_->has_unknown_keys());
  EXPECT_EQ(kept_by_compactions(), without_damage);
}

TEST_F(SegmentDamageTest, ALostIndexAddsNothingToTheCostOfABadBlock) {
  for (size_t at = 0; at + 6000 < intact_.size(); at += at < 30 ? 1 : 397) {
    std::string bytes = intact_;
    bytes[at] ^= 4;
    if (at % 3 == 2) bytes.replace(at, 4096, 4096, '\0');
    const size_t lost = CountLostWith(bytes);
    bytes.back() ^= 4;
    ASSERT_EQ(CountLostWith(bytes), lost) << at;
    ASSERT_FALSE(kv_->has_unknown_keys()) << at;
    ASSERT_EQ(CountLostWith(bytes.substr(0, InKeyList())), lost) << at;
  }
}

TEST_F(SegmentDamageTest, ARebuiltIndexHasACompressedBlockBetweenBadOnes) {
  constexpr size_t kBlocks = 40;
  AddSegment(std::vector(kBlocks, Noise(200) + std::string(5000, 'v')));
  std::string bytes = intact_;
  for (size_t block = 0, at = 0; block < kBlocks; ++block) {
    if (block % 2 == 0) bytes[at + 150] ^= 4;
    at += DeclaredBlockBytes(intact_.substr(at));
  }
  bytes.back() ^= 4;
  EXPECT_EQ(CountLostWith(bytes), kBlocks / 2);
}

TEST_F(SegmentDamageTest, AnIndexIsRebuiltForBlocksOfAnySize) {
  std::vector<std::string> values(700, "small");
  for (size_t i = 200; i < 500; ++i) values[i] = Noise(i / 2);
  values[600] = std::string(100'000, 'v') + Noise(70'000);
  values[601] = Noise(70'000);
  AddSegment(values);
  EXPECT_EQ(CountLostWith(intact_.substr(0, InKeyList())), 0U);
}

TEST_F(SegmentDamageTest, ABlockWithinAValueIsNotTakenForTheSegments) {
  std::string block{0, 17, 1};
  block += kv::RecordKey({kv_->applied_revision() + 2, 0}, /*tombstone=*/false) + "x";
  base::AppendFixed64(block, uint64_t{1} << 32);  // one restart point
  block.push_back('\0');                          // not compressed
  base::AppendFixed32(block, std::rotr(base::Crc32c(block), 15) + 0xa282ead8);
  ASSERT_TRUE(RecordsOfBlock(block));
  AddSegment({Noise(5000), Noise(3000) + block + Noise(3000), Noise(5000)});
  const size_t end = intact_.find(block) + block.size();
  EXPECT_EQ(CountLostWith(intact_.substr(0, end)), 2U);
  Flip({end, intact_.size() - 1});
  EXPECT_EQ(CountLost(), 1U);
}

TEST_F(SegmentDamageTest, AMisplacedBlockFailsEveryScanOfTheRecordsThatItReplaced) {
  constexpr size_t kBlocks = 5;
  const int64_t first = kv_->applied_revision() + 1;
  AddSegment(std::vector(kBlocks, Noise(5000)));
  const size_t size = DeclaredBlockBytes(intact_);
  for (size_t pair = 0; pair < kBlocks * kBlocks; ++pair) {
    const size_t from = pair / kBlocks, to = pair % kBlocks;
    if (from == to) continue;
    std::string bytes = intact_;
    bytes.replace(to * size, size, intact_, from * size, size);
    ASSERT_TRUE(HasValidChecksum(bytes.substr(to * size, size)));
    for (const int footer_flip : {0, 4}) {
      bytes.back() = static_cast<char>(bytes.back() ^ footer_flip);
      files_.Plant(path_, bytes);
      kv_.reset();  // its start would scan the whole file
      store_ = SegmentStore::Open(Options()).value();
      const int64_t lost = first + static_cast<int64_t>(to);
      EXPECT_TRUE(kv::IsUnreadable(
          PairsOf(*store_, kv::FirstRecordKey(lost - 1), kv::FirstRecordKey(lost + 1)).status()))
          << pair;
      EXPECT_EQ(CountLost(), 1U) << pair;
    }
  }
}

TEST_F(SegmentDamageTest, AnUnlinkedFileThatIsStillOpenLosesNothing) {
  ASSERT_TRUE(files_.Remove(path_).ok());
  for (kv::Revision next; store_->ScrubSegment(next).value() > 0;) continue;
  EXPECT_TRUE(store_->TakeNoticed());
  EXPECT_EQ(Examine().missing, 0U);
  EXPECT_TRUE(store_->RewriteDamaged(2).value());
  Restart();
  EXPECT_EQ(CountLost(), 0U);
}

TEST_F(SegmentDamageTest, AnotherFileWithTheSameRevisionsIsNotRead) {
  ASSERT_TRUE(Run(kv::CompactRequest{kv_->applied_revision()}).ok() && RunPass(true).ok());
  records_ = PairsOf(*store_, "", "l").value();
  for (const std::string& path : SegmentPaths()) files_.Plant(path, intact_);
  Restart();
  EXPECT_EQ(CountLost(), records_.size());
}

TEST_F(SegmentDamageTest, APassingReadErrorIsNoDamage) {
  files_.FailNextReads(2);
  EXPECT_TRUE(Get(40).ok());
  EXPECT_FALSE(store_->TakeNoticed());
  files_.FailNextReads(MemoryFileSystem::kNever);
  EXPECT_TRUE(kv::IsUnreadable(Get(50).status()));
  EXPECT_GT(Examine().missing, 0U);
  files_.FailNextReads(0);
  EXPECT_TRUE(absl::IsNotFound(store_->Examine(2, /*reread=*/true).status()));
  EXPECT_EQ(CountLost(), 0U);
}

TEST_F(SegmentDamageTest, ABlockWithoutLiveRecordsIsNoDamage) {
  ASSERT_TRUE(Run(kv::DeleteRangeRequest{{Key(30), Key(37)}}).ok());
  ASSERT_TRUE(Run(kv::CompactRequest{kv_->applied_revision()}).ok() && store_->Flush().ok());
  records_ = PairsOf(*store_, "", "l").value();
  Flip({100, InKeyList()});
  EXPECT_FALSE(kv_->has_unknown_keys());
  EXPECT_EQ(CountLost() + Examine().missing, 0U);
  EXPECT_TRUE(store_->RewriteDamaged(2).value());
  EXPECT_FALSE(files_.Exists(path_));
  EXPECT_EQ(CountLost(), 0U);
}

TEST_F(SegmentDamageTest, TheFileStaysUntilEveryRecordHasACopyThatFits) {
  Flip({100, 9000});
  const uint64_t missing = Examine().missing;
  std::vector<RecordBuffer::Record> copies = Copies();
  RecordBuffer::Record first = copies[33];
  copies.erase(copies.begin() + 33);
  EXPECT_EQ(store_->AddCopies(2, copies), missing - 1);
  EXPECT_FALSE(store_->RewriteDamaged(2).value());
  Restart();
  EXPECT_EQ(CountLost(), 1U) << "the copies are durable";
  first.value = base::SharedBytes(first.value->substr(1));
  EXPECT_EQ(store_->AddCopies(2, {first}), 1U);
  EXPECT_FALSE(store_->RewriteDamaged(2).value());
  EXPECT_EQ(store_->AddCopies(2, Copies()), missing);
  files_.SetRoom(0);
  EXPECT_FALSE(store_->RewriteDamaged(2).value());
  EXPECT_EQ(CountLost(), 0U) << "copies are served from memory";
  files_.SetRoom(MemoryFileSystem::kNever);
  EXPECT_TRUE(store_->RewriteDamaged(2).value());
  Restart();
  EXPECT_EQ(CountLost(), 0U);
}

TEST_F(SegmentDamageTest, ConcurrentReadersGetAnErrorOrEverything) {
  Flip({100, 9000});
  const auto read = [this](const std::unique_ptr<const kv::BackendReader>& frozen) {
    absl::StatusOr<Pairs> pairs;
    do pairs = PairsOf(*frozen, "", "l");
    while (kv::IsUnreadable(pairs.status()));
    EXPECT_TRUE(pairs.ok() && *pairs == records_);
  };
  const std::jthread one(read, store_->NewSnapshot()), two(read, store_->NewSnapshot());
  std::vector<RecordBuffer::Record> copies = Copies();
  std::shuffle(copies.begin(), copies.end(), std::mt19937(1));
  for (const RecordBuffer::Record& copy : copies) {
    if (store_->AddCopies(2, {copy}) > 0) Examine();
  }
  EXPECT_TRUE(store_->RewriteDamaged(2).value());
}

TEST_F(SegmentDamageTest, WithUnknownKeysOnlyLaterVersionsAreServed) {
  const std::vector<std::string> leased = kv_->view()->LeaseKeys(kv::LeaseId(7));
  ASSERT_TRUE(Run(kv::PutRequest{Key(31), std::string("new")}).ok() && store_->Flush().ok());
  Flip({100, InKeyList()});
  EXPECT_FALSE(kv::Store::Open(*store_, {}).ok()) << "tools stay strict";
  for (const int i : {0, 8, 30, kKeys}) {
    EXPECT_TRUE(kv::IsUnreadable(Get(i).status())) << i;
    EXPECT_TRUE(kv::ApplyMustWait(Run(kv::PutRequest{Key(i)}))) << i;
  }
  EXPECT_EQ(Get(31).value().count + Get(50).value().count + Get(58).value().count, 2);
  EXPECT_FALSE(kv_->view()->Range({.range = {Key(31), {}}, .revision = 90}).ok());
  EXPECT_FALSE(kv_->view()->Range({.range = {Key(70), Key(80)}, .count_only = true}).ok());
  EXPECT_TRUE(kv::ApplyMustWait(Run(kv::LeaseRevokeRequest{kv::LeaseId(7)})));
  EXPECT_TRUE(Run(kv::DeleteRangeRequest{{Key(8), Key(8)}}).ok()) << "an empty range";
  EXPECT_FALSE(kv_->IndexFile());
  ASSERT_TRUE(Run(kv::DeleteRangeRequest{{Key(31), {}}}).ok() && Run(kv::PutRequest{Key(50)}).ok());
  ASSERT_TRUE(Run(kv::CompactRequest{kv_->applied_revision()}).ok());

  store_->AddCopies(2, Copies());
  ASSERT_TRUE(kv_->ReloadIndex({}).ok());
  EXPECT_LT(kv_->durable_sequence(), kv_->sequence());
  EXPECT_EQ(Get(30).value().count, 1);
  EXPECT_EQ(Get(31).value().count, 0) << "its tombstone has outlasted the compaction";
  EXPECT_EQ(kv_->view()->LeaseKeys(kv::LeaseId(7)), leased);
}

TEST_F(SegmentDamageTest, AScrubRenewsAKeyListAndTheManifest) {
  Flip({InKeyList()});
  EXPECT_FALSE(store_->TakeNoticed());
  for (kv::Revision next; store_->ScrubSegment(next).value() > 0;) continue;
  files_.SetRoom(10 * intact_.size());
  EXPECT_FALSE(store_->RewriteDamaged(2).value());
  EXPECT_TRUE(store_->SuspectSegments().empty()) << "not worth scarce space";
  files_.SetRoom(MemoryFileSystem::kNever);
  for (kv::Revision next; store_->ScrubSegment(next).value() > 0;) continue;
  EXPECT_THAT(store_->SuspectSegments(), ::testing::ElementsAre(2));
  ASSERT_TRUE(store_->RewriteDamaged(2).value());
  EXPECT_TRUE(files_.ReadWhole(SegmentPaths().back()).value() == intact_);
  const uint64_t writes = files_.writes();
  ASSERT_TRUE(store_->ScrubManifest().ok());
  EXPECT_EQ(files_.writes(), writes);
  files_.Plant("/store/manifest", files_.ReadWhole("/store/manifest")->replace(5000, 1, "?"));
  ASSERT_TRUE(store_->ScrubManifest().ok());
  Restart();
  EXPECT_EQ(CountLost(), 0U);
}

TEST(KeyList, HasTheDocumentedLayout) {
  KeyListBuilder builder;
  builder.Add({5, 0}, kv::EncodeKeyValue(kv::KeyValue{"01234567a", "xy", 2, 5, 3, kv::LeaseId(7)}));
  builder.Add({5, 1}, kv::EncodeKeyValue(kv::KeyValue{.key = "01234567b", .mod_revision = 5}));
  std::string expected = absl::HexStringToBytes(
      "00170009083031323334353637611002180520033007"
      "010d080102621805");
  base::AppendFixed64(expected, base::Hash64(expected, 5 + 2));
  base::AppendFixed64(expected, 46);
  EXPECT_EQ(builder.Finish({.records = 2, .first = {5, 0}}), expected);
}

}  // namespace
}  // namespace pintle::server::storage
