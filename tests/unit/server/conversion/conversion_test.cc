#include "server/conversion/conversion.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "kv/store.h"
#include "raft/membership.h"
#include "server/cli/salvage/missing_records.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/membership/member_list.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/wal.h"
#include "tests/sim/disk.h"
#include "tests/unit/server/conversion/contents.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::conversion {
namespace {

using storage::DataDir;
using storage::DataDirFormat;
using storage::FileSystem;
using ::testing::HasSubstr;
using Conversion = decltype(&Upgrade);

absl::Status Unobserved(const char*, uint64_t, uint64_t) { return absl::OkStatus(); }

absl::Status Convert(FileSystem& files, Conversion conversion,
                     const backup::StoppableProgress& progress = Unobserved) {
  PINTLE_ASSIGN_OR_RETURN(const auto dir, DataDir::ClaimStores(files, "/v/data"));
  return conversion(files, *dir, progress);
}

std::string ActiveFolder(FileSystem& files) {
  const uint64_t number = *storage::ParsePointer(*files.ReadWhole("/v/data/member/store"));
  return "/v/data/member/store-" + std::to_string(number);
}

Entries ActiveEntries(FileSystem& files) { return EntriesIn(files, ActiveFolder(files)).value(); }

int CopiesInFormat2(FileSystem& files) {
  const auto is_old = [&](const char* path) {
    return storage::ParseIdentity(*files.ReadWhole(path))->format == DataDirFormat::kLeveldb;
  };
  return int{is_old("/v/data/member/identity")} + int{is_old("/v/data/member/identity.copy")};
}

// By the definition in docs/formats/kv-records.md. `all` has every record of the history.
bool IsDeadAt(int64_t revision, const Entries::value_type& entry, const Entries& all) {
  const auto id = kv::ParseRecordKey(entry.first);
  if (!id) return false;
  if (id->tombstone && id->revision.main < revision) return true;
  kv::KeyValueView own;
  kv::KeyValueView later;
  kv::ParseKeyValue(entry.second, own);
  for (auto next = all.upper_bound(entry.first); next->first[0] == 'k'; ++next) {
    kv::ParseKeyValue(next->second, later = {});
    if (later.key == own.key) return later.mod_revision <= revision;
  }
  return false;
}

// A history in memory, from which a directory of format 2 is made.
class ConversionTest : public ::testing::Test {
 protected:
  int64_t Run(const kv::Command& command) {
    EXPECT_TRUE(store_->Apply(command).result.ok());
    EXPECT_TRUE(store_->Write(kv::Sequence(++sequence_), 1).ok());
    store_->Publish();
    ever_.merge(Live());
    while (store_->CompactSlice().value()) {
    }
    return store_->view()->revision();
  }
  int64_t Put(const std::string& key) { return Run(kv::PutRequest{.key = key, .value = "x"}); }
  int64_t Delete(const std::string& key) { return Run(kv::DeleteRangeRequest{.range = {key}}); }
  void Compact(int64_t revision) { Run(kv::CompactRequest{revision}); }
  Entries Live() const { return *EntriesOf(backend_); }

  void SaveIndex(const std::string& name, int64_t since = 0) {
    const kv::ByteSource bytes = store_->IndexFile()(since);
    for (std::string more = *bytes(); !more.empty(); more = *bytes()) index_files_[name] += more;
  }

  // Leaves /a deleted and compacted, and its value in the result.
  Entries WithOneResurrected() {
    const std::string record = kv::RecordKey({Put("/a"), 0}, false);
    Put("/b");
    Delete("/a");
    Run(kv::LeaseGrantRequest{.id = kv::LeaseId(7), .ttl_seconds = 60});
    Compact(Put("/b"));
    SaveIndex("index");
    Entries entries = Live();
    entries[record] = ever_.at(record);
    return entries;
  }

  void MakeOldDirectory(FileSystem& files, const Entries& entries) {
    ASSERT_TRUE(files.MakeFolder("/v").ok());
    const auto dir = *DataDir::Claim(files, "/v/data", {0xc1, 0xa1}, {1, 2});
    ASSERT_TRUE(dir->SetFormat(DataDirFormat::kLeveldb).ok());
    const auto old = *LeveldbStore::Create(files, dir->store_folder());
    kv::BackendBatch batch;
    for (const auto& [key, value] : entries) batch.Put(key, value);
    ASSERT_TRUE(old->Apply(batch).ok());
    ASSERT_TRUE(old->Flush().ok());
    for (const auto& [name, bytes] : index_files_)
      ASSERT_TRUE(storage::WriteDurably(files, dir->store_folder() + "/" + name, bytes).ok());
  }

  Entries Upgraded(const Entries& entries) {
    storage::MemoryFileSystem disk;
    MakeOldDirectory(disk, entries);
    EXPECT_EQ(Convert(disk, Upgrade), absl::OkStatus());
    return ActiveEntries(disk);
  }

  std::string SetAsidePath() const {
    return "/v/data/set-aside-records-" + std::to_string(sequence_) + "/records.jsonl";
  }

  // Either conversion can follow, and release 1.0.0 never accepts a directory with segments.
  void ExpectRecoverable(const Entries& files) {
    for (const Conversion next : {Upgrade, Downgrade}) {
      storage::MemoryFileSystem disk;
      for (const auto& [path, bytes] : files) disk.Plant(path, bytes);
      ASSERT_TRUE(CopiesInFormat2(disk) == 0 || LeveldbStore::IsIn(disk, ActiveFolder(disk)));
      ASSERT_EQ(Convert(disk, next), absl::OkStatus());
      EXPECT_EQ(CopiesInFormat2(disk), next == Downgrade ? 2 : 0);
      EXPECT_EQ(LeveldbStore::IsIn(disk, ActiveFolder(disk)), next == Downgrade);
      ASSERT_EQ(Convert(disk, Upgrade), absl::OkStatus());
      EXPECT_EQ(ActiveEntries(disk), Live());
      EXPECT_EQ(disk.ReadWhole(SetAsidePath()).value_or(""), kSetAsideLine);
      EXPECT_THAT(*disk.List("/v/data/member"), ::testing::Contains(HasSubstr("store-")).Times(1));
    }
  }

  static constexpr char kSetAsideLine[] =
      R"({"key":"L2E=","create_revision":2,"mod_revision":2,"version":1,"value":"eA==","lease":0})"
      "\n";
  kv::MemoryBackend backend_;
  const std::unique_ptr<kv::Store> store_ = *kv::Store::Open(backend_, {});
  uint64_t sequence_ = 0;
  Entries ever_;  // with the records that were compacted
  Entries index_files_;
  storage::MemoryFileSystem disk_;
};

TEST_F(ConversionTest, KeepsAStoreOfManyTablesInBothDirections) {
  std::mt19937 random(1);
  for (int i = 0; i < 10; ++i) {
    std::string value(1 << 20, '\0');
    for (char& byte : value) byte = static_cast<char>(random());
    Run(kv::PutRequest{.key = std::to_string(i % 7), .value = value});
  }
  MakeOldDirectory(disk_, Live());
  for (const Conversion conversion : {Upgrade, Upgrade, Downgrade, Downgrade, Upgrade}) {
    ASSERT_EQ(Convert(disk_, conversion), absl::OkStatus());
    disk_.Crash();
    EXPECT_TRUE(ActiveEntries(disk_) == Live());
  }
  EXPECT_EQ(ActiveFolder(disk_), "/v/data/member/store-4");
  EXPECT_THAT(*disk_.List("/v/data"), ::testing::ElementsAre("member"));
}

TEST_F(ConversionTest, SurvivesAKillOrAPowerFailureAtEveryOperation) {
  const Entries entries = WithOneResurrected();
  for (uint64_t seed = 0; seed < 3; ++seed) {
    bool reached = true;
    for (uint64_t count = 1; reached; ++count) {
      SCOPED_TRACE(::testing::Message() << "seed " << seed << ", operation " << count);
      sim::VirtualDisk disk(seed * 1000 + count);
      MakeOldDirectory(disk, entries);
      Entries after_kill;
      disk.SetOperationListener([&, at = disk.operations() + count](uint64_t operation) {
        if (operation != at) return;
        after_kill = FilesIn(disk, "/v/data");
        disk.Freeze();
      });
      ASSERT_EQ(Convert(disk, Upgrade), absl::OkStatus());
      ASSERT_EQ(Convert(disk, Downgrade), absl::OkStatus());
      reached = disk.frozen();
      ASSERT_TRUE(reached || count > 30);
      disk.Reboot();
      ExpectRecoverable(FilesIn(disk, "/v/data"));
      if (reached && seed == 0) ExpectRecoverable(after_kill);
    }
  }
}

TEST_F(ConversionTest, SalvageLeavesOutResurrectedRecordsToo) {
  MakeOldDirectory(disk_, WithOneResurrected());
  cli::DamagedMember member;
  member.store_folder = ActiveFolder(disk_);
  ASSERT_TRUE(member.files.MakeFolder(member.store_folder).ok());  // in memory
  for (const auto& [path, bytes] : FilesIn(disk_, member.store_folder))
    ASSERT_TRUE(storage::WriteDurably(member.files, path, bytes).ok());
  member.store = *OpenAnyStore(member.files, member.store_folder);
  kv::MemoryBackend salvaged;
  ASSERT_EQ(cli::MissingRecords::Find(member)->Fill(salvaged, ""), absl::OkStatus());
  EXPECT_EQ(*EntriesOf(salvaged), Live());
}

TEST_F(ConversionTest, ChecksSpaceFirstAndCountsTheReserve) {
  MakeOldDirectory(disk_, WithOneResurrected());
  for (const Conversion conversion : {Upgrade, Downgrade}) {
    disk_.Plant("/v/data/member/reserve", "");
    disk_.SetRoom(1'000'000);
    const uint64_t writes = disk_.writes();
    const absl::Status status = Convert(disk_, conversion);
    EXPECT_TRUE(absl::IsFailedPrecondition(status));
    EXPECT_THAT(status.ToString(), HasSubstr("it needs 4.2 MB, and 1.0 MB are free"));
    EXPECT_EQ(disk_.writes(), writes);
    disk_.Plant("/v/data/member/reserve", std::string(4'000'000, '\0'));
    EXPECT_EQ(Convert(disk_, conversion), absl::OkStatus());
  }
}

TEST_F(ConversionTest, ChangesNothingIfItIsStoppedOrTheDiskFills) {
  Put("/a");
  MakeOldDirectory(disk_, Live());
  const auto stop = [](const char*, uint64_t done, uint64_t) {
    return done == 0 ? absl::OkStatus() : absl::CancelledError();
  };
  const auto fill = [this](const char*, uint64_t, uint64_t) {
    disk_.SetRoom(100);
    return absl::OkStatus();
  };
  for (const Conversion conversion : {Upgrade, Downgrade}) {
    const Entries before = FilesIn(disk_, "/v/data");
    EXPECT_TRUE(absl::IsCancelled(Convert(disk_, conversion, stop)));
    EXPECT_THAT(Convert(disk_, conversion, fill).ToString(), HasSubstr("not enough disk space"));
    EXPECT_EQ(FilesIn(disk_, "/v/data"), before);
    disk_.SetRoom(storage::MemoryFileSystem::kNever);
    ASSERT_EQ(Convert(disk_, conversion), absl::OkStatus());
  }
}

TEST_F(ConversionTest, ReportsDataLossOnlyOfTheActiveStore) {
  Put("/a");
  MakeOldDirectory(disk_, Live());
  const auto corrupt_tables = [this](const std::string& folder) {
    for (const auto& [path, bytes] : FilesIn(disk_, folder)) {
      if (path.ends_with(".ldb")) disk_.Plant(path, "garbage" + bytes.substr(7));
    }
    return absl::OkStatus();
  };
  EXPECT_TRUE(absl::IsInternal(Convert(disk_, Upgrade, [&](const char*, uint64_t, uint64_t) {
    return corrupt_tables("/v/data/member/store-2");
  })));
  ASSERT_TRUE(corrupt_tables("/v/data/member/store-1").ok());
  for (const char* lost : {"", "/v/data/member/store-1/CURRENT"}) {
    disk_.Remove(lost).IgnoreError();
    const Entries before = FilesIn(disk_, "/v/data");
    EXPECT_TRUE(absl::IsDataLoss(Convert(disk_, Upgrade)));
    EXPECT_EQ(Convert(disk_, Downgrade), absl::OkStatus());
    EXPECT_EQ(FilesIn(disk_, "/v/data"), before);
  }
}

TEST_F(ConversionTest, UpgradesADirectoryWhoseStoreWasNeverCreated) {
  MakeOldDirectory(disk_, {});
  ASSERT_TRUE(disk_.RemoveFolder("/v/data/member/store-1").ok());
  EXPECT_EQ(Convert(disk_, Upgrade), absl::OkStatus());
  EXPECT_EQ(CopiesInFormat2(disk_), 0);
}

TEST_F(ConversionTest, RejectsADowngradeAboveTheOldFeatureLevel) {
  for (const uint32_t level : {4, 5}) {
    store_->PutMeta(replica::kMembersMeta, replica::EncodeMemberList({.feature_level = level}));
    Put("/a");
    storage::MemoryFileSystem disk;
    MakeOldDirectory(disk, Live());
    ASSERT_EQ(Convert(disk, Upgrade), absl::OkStatus());
    const absl::Status status = Convert(disk, Downgrade);
    EXPECT_EQ(status.ok(), level == 4) << status;
    EXPECT_EQ(CopiesInFormat2(disk), status.ok() ? 2 : 0);
  }
}

TEST_F(ConversionTest, RejectsADowngradeOfAMemberThatHasPublishedLevelFive) {
  for (const uint32_t level : {0, 4, 5}) {
    const replica::MemberList list{
        .members = {{.id = 0xa1, .feature_level = level}, {.id = 0xa2, .feature_level = 5}},
        .feature_level = 4};
    store_->PutMeta(replica::kMembersMeta, replica::EncodeMemberList(list));
    Put("/a");
    storage::MemoryFileSystem disk;
    MakeOldDirectory(disk, Live());
    EXPECT_EQ(Convert(disk, Downgrade).ok(), level != 5) << "already converted by 1.1.0";
    ASSERT_EQ(Convert(disk, Upgrade), absl::OkStatus());
    EXPECT_EQ(Convert(disk, Downgrade).ok(), level != 5);
    EXPECT_EQ(CopiesInFormat2(disk), level != 5 ? 2 : 0);
  }
}

TEST_F(ConversionTest, DowngradesARestoredStoreOnlyIfItHasServed) {
  store_->PutMeta(replica::kTimelineMeta,
                  replica::EncodeTimeline({.kind = replica::Timeline::Kind::kRestored}));
  for (const bool has_served : {false, true}) {  // with release 1.0.0, which begins no timeline
    replica::MemberList list{.members = {{.id = 0xa1}, {.id = 0xa2}}};
    if (has_served) list.members[0].data_dir = {1, 2};
    store_->PutMeta(replica::kMembersMeta, replica::EncodeMemberList(list));
    Put("/a");
    storage::MemoryFileSystem disk;
    MakeOldDirectory(disk, Live());
    ASSERT_EQ(Convert(disk, Upgrade), absl::OkStatus());
    EXPECT_EQ(Convert(disk, Downgrade).ok(), has_served);
  }
}

TEST_F(ConversionTest, RejectsADowngradeForEntriesThatOnlyTheWalHas) {
  using replica::RequestKind;
  const auto normal = [](RequestKind kind, const std::string& body) {
    return raft::Entry{.payload = replica::EncodeProposal(1, kind, body)};
  };
  const auto published = [&](uint64_t id, uint32_t level) {
    return normal(RequestKind::kMemberAttributes,
                  replica::EncodeAttributes({.id = id, .feature_level = level}));
  };
  const raft::Entry timeline = normal(RequestKind::kTimeline, "");
  const raft::Entry recovery{.kind = raft::EntryKind::kConfChange,
                             .payload = raft::Payload(raft::EncodeConfChange(
                                 {.voters = {raft::MemberId(0xa1)}}, timeline.bytes()))};
  const std::pair<raft::Entry, std::string> cases[] = {
      {published(0xa1, 0), ""},
      {published(0xa2, 5), ""},
      {published(0xa1, 5), "has published feature level 5"},
      {normal(RequestKind::kFeatureLevel, replica::EncodeFeatureLevel(4)), ""},
      {normal(RequestKind::kFeatureLevel, replica::EncodeFeatureLevel(5)), "uses feature level 5"},
      {timeline, "a recovery or a restore"},
      {recovery, "a recovery or a restore"}};
  Put("/a");
  for (const auto& [last, error] : cases) {
    storage::MemoryFileSystem disk;
    MakeOldDirectory(disk, Live());
    ASSERT_EQ(Convert(disk, Upgrade), absl::OkStatus());
    std::vector<raft::Entry> entries = {timeline, last};  // the store has the first
    entries[0].id = {raft::Term(1), raft::Index(1)};
    entries[1].id = {raft::Term(1), raft::Index(2)};
    storage::WalContents contents;
    const auto wal = *storage::Wal::Open(disk, "/v/data/member/log", {0xc1, 0xa1, 1},
                                         {.prepare_inline = true}, contents);
    ASSERT_TRUE(wal->Append(raft::HardState{.term = raft::Term(1)}, entries, true).ok());
    const absl::Status status = Convert(disk, Downgrade);
    EXPECT_EQ(status.ok(), error.empty()) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(error));
  }
}

TEST_F(ConversionTest, DowngradesWithoutTheWalDirectory) {
  MakeOldDirectory(disk_, Live());
  ASSERT_EQ(Convert(disk_, Upgrade), absl::OkStatus());
  disk_.Plant("/v/data/member/log.place", storage::WithChecksum("/unmounted\n"));
  EXPECT_EQ(Convert(disk_, Downgrade), absl::OkStatus());
}

TEST_F(ConversionTest, RejectsADowngradeOfADivergedStore) {
  MakeOldDirectory(disk_, Live());
  ASSERT_EQ(Convert(disk_, Upgrade), absl::OkStatus());
  ASSERT_TRUE((*storage::DataDir::ClaimStores(disk_, "/v/data"))->MarkDiverged().ok());
  EXPECT_THAT(std::string(Convert(disk_, Downgrade).message()),
              HasSubstr("differs from the majority's"));
}

TEST_F(ConversionTest, DowngradesACorruptOldStoreWhoseRepairIsUnfinished) {
  Put("/a");
  MakeOldDirectory(disk_, Live());
  disk_.Plant("/v/data/member/store-1/CURRENT", "garbage");
  const auto claim = [&] { return *storage::DataDir::ClaimStores(disk_, "/v/data"); };
  ASSERT_TRUE(claim()->SetFormat(storage::DataDirFormat::kSegments).ok());
  EXPECT_EQ(Convert(disk_, Downgrade), absl::OkStatus());
  EXPECT_EQ(claim()->format(), storage::DataDirFormat::kLeveldb);
}

TEST_F(ConversionTest, SetsNothingAsideWithoutAnIntactIndexFile) {
  const Entries entries = WithOneResurrected();
  ASSERT_EQ(Upgraded(entries), Live());
  index_files_["index"].back() ^= 1;
  EXPECT_EQ(Upgraded(entries), entries);
  Put("/newer than the store");
  index_files_.clear();
  SaveIndex("index");
  EXPECT_EQ(Upgraded(entries), entries);
  index_files_.clear();
  EXPECT_EQ(Upgraded(entries), entries);
}

// Every compacted record has come back, and the index was saved before, between or after them.
TEST_F(ConversionTest, SetsAsideExactlyWhatTheIndexFileProvesDead) {
  std::mt19937 random(2);
  int64_t saved = 0;
  int64_t compacted = 0;
  int updates = 0;
  for (int step = 0; step < 150; ++step) {
    const std::string key = std::to_string(random() % 5);
    const int64_t revision = random() % 3 == 0 ? Delete(key) : Put(key);
    if (random() % 8 == 0 && revision > saved) {
      const bool update = saved > 0 && compacted <= saved && random() % 3 != 0;
      updates = update ? updates + 1 : 0;
      if (!update) index_files_.clear();
      SaveIndex(update ? "index." + std::to_string(updates) : "index", update ? saved : 0);
      saved = revision;
    }
    if (random() % 8 == 0 && revision - 3 > compacted)
      Compact(compacted = revision - static_cast<int64_t>(random() % 4));
    Entries entries = Live();
    entries.insert(ever_.begin(), ever_.end());
    Entries expected = entries;
    const int64_t proven = std::min(saved, compacted);
    std::erase_if(expected, [&](const auto& entry) { return IsDeadAt(proven, entry, entries); });
    ASSERT_EQ(Upgraded(entries), expected) << "step " << step;
  }
}

}  // namespace
}  // namespace pintle::server::conversion
