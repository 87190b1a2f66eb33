// The files of an etcd member become those of ours beside them: same ids, term, vote and log, and
// the same content; whatever goes wrong leaves etcd's files, and nothing else.
#include "server/convert/takeover/take_over.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "kv/record/memory_backend.h"
#include "kv/store.h"
#include "raft/membership.h"
#include "server/convert/backup/etcd_export.h"
#include "server/convert/takeover/etcd_member.h"
#include "server/convert/takeover/guard.h"
#include "server/convert/takeover/origin.h"
#include "server/convert/takeover/rollback.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/membership/member_list.h"
#include "server/storage/layout.h"
#include "server/storage/log/wal.h"
#include "server/storage/store/segment_store.h"
#include "tests/unit/server/convert/takeover/etcd_log.h"

namespace pintle::server::takeover {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr storage::DataDirId kFresh{.high = 1, .low = 2};
constexpr uint64_t kApplied = 4;  // by the database
constexpr kv::Alarm kAlarm{.member_id = EtcdLog::kMember, .type = kv::AlarmType::kNoSpace};

const backup::StoppableProgress kGoOn = [](const char*, uint64_t, uint64_t) {
  return absl::OkStatus();
};

std::string Put(const std::string& key) {
  std::string put;
  base::AppendBytesField(put, 1, key);
  std::string request;
  base::AppendMessageField(request, 4, put);
  return request;
}

std::string AddSelf() {
  std::string change;
  EtcdLog::Number(change, 3, EtcdLog::kMember);
  base::AppendBytesField(change, 4, R"({"peerURLs":["http://a:2380"]})");
  return change;
}

std::string TempFolder() {
  std::string path = testing::TempDir() + "pintle-take-over-XXXXXX";
  return mkdtemp(path.data());
}

class TakeOverTest : public testing::Test {
 protected:
  TakeOverTest() {
    std::filesystem::create_directories(folder_ + "/member/snap");
    std::filesystem::create_directories(folder_ + "/member/wal");
    WriteDatabase(2);
    log_.Entry(1, 1, AddSelf(), 1);
    log_.Entry(2, 2, "");
    log_.Entry(2, 3, Put("one"));
    log_.Entry(2, 4, Put("two"));
    log_.Entry(2, 5, Put("three"));
    log_.State(2, EtcdLog::kMember, 4);
    WriteLog();
  }
  ~TakeOverTest() override { std::filesystem::remove_all(folder_); }

  // That many keys, as of kApplied.
  void WriteDatabase(int keys) {
    kv::MemoryBackend backend;
    const auto store = *kv::Store::Open(backend, {});
    for (int i = 0; i < keys; ++i) {
      ASSERT_TRUE(store->Apply(kv::PutRequest{.key = "k" + std::to_string(i)}).result.ok());
    }
    ASSERT_TRUE(store
                    ->Apply(kv::AlarmRequest{.action = kv::AlarmRequest::Action::kActivate,
                                             .alarm = kAlarm})
                    .result.ok());
    ASSERT_TRUE(store->Write(kv::Sequence(kApplied), 2).ok());
    store->Publish();
    backup::EtcdExport file(store->NewSnapshot());
    while (*file.Measure()) {
    }
    std::ofstream out(database_, std::ios::binary);
    for (std::string piece = *file.Next(); !piece.empty(); piece = *file.Next()) out << piece;
  }
  void WriteLog() {
    std::ofstream(folder_ + "/member/wal/" + log_.name(), std::ios::binary) << log_.bytes();
  }

  absl::StatusOr<TakenOver> Take(const backup::StoppableProgress& progress = kGoOn) {
    return TakeOver(*files_, etcd_, kFresh, progress);
  }
  std::vector<std::string> Names() { return *files_->List(folder_); }
  std::string Refusal(const backup::StoppableProgress& progress = kGoOn) {
    const auto taken = Take(progress);
    EXPECT_FALSE(taken.ok());
    EXPECT_THAT(Names(), ElementsAre("member"));
    EXPECT_EQ(storage::Locate(*files_, etcd_).kind, storage::DataKind::kEtcd);
    return std::string(taken.status().message());
  }

  const std::string folder_ = TempFolder();
  const std::string database_ = folder_ + "/member/snap/db";
  const Place etcd_{.data_dir = folder_};
  const std::unique_ptr<storage::FileSystem> files_ =
      storage::MakePosixFileSystem(storage::Syncs::kNever);
  EtcdLog log_;
};

TEST_F(TakeOverTest, TheMemberIsWhoItWasAndHasWhatItHad) {
  std::filesystem::create_directories(folder_ + "/pintle.unfinished/member/store-1");
  const auto taken = Take();
  ASSERT_TRUE(taken.ok()) << taken.status();
  EXPECT_EQ(taken->position, (raft::EntryId{raft::Term(2), raft::Index(kApplied)}));
  EXPECT_EQ(taken->last, raft::Index(5));
  EXPECT_EQ(taken->content.revision, 3);
  EXPECT_THAT(Names(), ElementsAre("member", "pintle"));
  EXPECT_EQ(storage::Locate(*files_, etcd_).kind, storage::DataKind::kMigrated);
  EXPECT_TRUE(CheckOrigin(*files_, etcd_).ok());

  const auto dir = storage::DataDir::Claim(*files_, Beside(etcd_).data_dir,
                                           {EtcdLog::kCluster, EtcdLog::kMember}, {});
  ASSERT_TRUE(dir.ok()) << dir.status();
  EXPECT_EQ((*dir)->id(), kFresh);
  storage::WalContents contents;
  ASSERT_TRUE(storage::Wal::Open(*files_, (*dir)->log_folder(), (*dir)->identity(),
                                 {.witness_path = (*dir)->witness_path(), .prepare_inline = true},
                                 contents)
                  .ok());
  EXPECT_FALSE(contents.damaged);
  EXPECT_EQ(contents.hard_state,
            (raft::HardState{raft::Term(2), raft::MemberId(EtcdLog::kMember), raft::Index(4)}));
  EXPECT_EQ(contents.base, (raft::EntryId{raft::Term(1), raft::Index(1)}));
  ASSERT_EQ(contents.entries.size(), 4U);
  EXPECT_EQ(contents.entries.front().kind, raft::EntryKind::kNoOp);
  replica::DecodedProposal last;
  ASSERT_TRUE(replica::DecodeProposal(contents.entries.back().bytes(), last));
  EXPECT_EQ(last.kind, replica::RequestKind::kPut);

  const auto backend = storage::SegmentStore::Open({.directory = (*dir)->store_folder()});
  const auto store = *kv::Store::Open(**backend, {});
  EXPECT_EQ(store->sequence(), kv::Sequence(kApplied));
  EXPECT_EQ(store->view()->revision(), 3);
  EXPECT_THAT(store->view()->Alarms(), ElementsAre(kAlarm));
  EXPECT_EQ(store->hash(), 0U);  // it has none until the cluster begins one
  const replica::MemberList members = replica::ReadMemberList(*store).value();
  ASSERT_EQ(members.members.size(), 1U);
  EXPECT_THAT(members.members.front().peer_urls, ElementsAre("http://a:2380"));
}

TEST_F(TakeOverTest, RefusesItsOlderCopyWhenEtcdHasRunSince) {
  ASSERT_TRUE(Take().ok());
  // Another transaction: our writer counts none, so that it is changed by hand.
  std::string bytes = *files_->ReadWhole(database_);
  std::string meta = bytes.substr(16, 64);
  meta[48] = static_cast<char>(meta[48] + 9);
  std::string checksum;
  base::AppendFixed64(checksum, backup::BoltChecksum(meta.substr(0, 56)));
  bytes.replace(16, 64, meta.replace(56, 8, checksum));
  std::ofstream(database_ + ".new", std::ios::binary) << bytes;
  std::filesystem::rename(database_ + ".new", database_);
  const absl::Status refused = CheckOrigin(*files_, etcd_).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(refused));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("etcd has run on " + folder_ + " since"));
  // The way back may be thrown away.
  std::filesystem::remove_all(folder_ + "/member");
  EXPECT_TRUE(CheckOrigin(*files_, etcd_).ok());
  EXPECT_EQ(storage::Locate(*files_, etcd_).kind, storage::DataKind::kMigrated);
}

TEST_F(TakeOverTest, RecognisesTheDatabaseByContent) {
  ASSERT_TRUE(Take().ok());
  std::filesystem::rename(database_, database_ + ".first");
  WriteDatabase(2);
  EXPECT_TRUE(CheckOrigin(*files_, etcd_).ok());
  std::filesystem::rename(database_, database_ + ".second");
  WriteDatabase(3);  // with the same transaction number
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckOrigin(*files_, etcd_).status()));
}

TEST_F(TakeOverTest, GuardsOnlyWhenEtcdsFilesMayBeOutdated) {
  using enum replica::RequestKind;
  ASSERT_TRUE(Take().ok());
  const auto guards = [this](uint64_t base, const std::vector<raft::Entry>& entries) {
    Guard guard(etcd_, *CheckOrigin(*files_, etcd_));
    EXPECT_TRUE(guard.BeforeAppend(*files_, raft::Index(base), entries).ok());
    return std::filesystem::remove(folder_ + "/proxy");
  };
  const auto entry = [](uint64_t request_id, replica::RequestKind kind) {
    return raft::Entry{.payload = replica::EncodeProposal(request_id, kind, "")};
  };
  EXPECT_FALSE(guards(kApplied, {entry(0, kPut), entry(1, kAuthenticate), entry(1, kCompaction),
                                 entry(1, kLeaseCheckpoint), entry(1, kMemberAttributes)}));
  for (const auto kind : {kPut, kTxn, kLeaseGrant, kLeaseRevoke, kAuthUserAdd, kAlarm}) {
    EXPECT_TRUE(guards(0, {entry(1, kind)}));
  }
  EXPECT_TRUE(guards(0, {raft::Entry{.kind = raft::EntryKind::kConfChange}}));
  EXPECT_TRUE(guards(kApplied + 1, {}));
  std::filesystem::remove_all(folder_ + "/member");
  EXPECT_TRUE(guards(0, {}));
}

TEST_F(TakeOverTest, RollbackKeepsTheVoteAndTheUncommittedTail) {
  // A second voter, or the tail would be committed.
  std::string add_other;
  EtcdLog::Number(add_other, 3, EtcdLog::kMember + 1);
  base::AppendBytesField(add_other, 4, R"({"peerURLs":["http://b:2380"]})");
  log_.Entry(2, 2, add_other, 1);
  log_.Entry(2, 3, Put("one"));
  log_.Entry(2, 4, Put("two"));
  log_.Entry(2, 5, Put("three"));
  WriteLog();
  ASSERT_TRUE(Take().ok());
  const auto previous = RollBack(*files_, etcd_);
  ASSERT_TRUE(previous.ok()) << previous.status();
  EXPECT_THAT(Names(), ElementsAre("before-rollback", "member"));
  const auto member = OpenEtcdMember(*files_, folder_, "", kGoOn);
  ASSERT_TRUE(member.ok()) << member.status();
  EXPECT_EQ(member->wal->hard_state(),
            (raft::HardState{raft::Term(2), raft::MemberId(EtcdLog::kMember), raft::Index(4)}));
  ASSERT_EQ(member->wal->last(), raft::Index(5));
  EXPECT_THAT(*member->wal->DataOf(raft::Index(5)), testing::StartsWith(Put("three")));
}

TEST_F(TakeOverTest, WhatGoesWrongLeavesNothing) {
  EXPECT_EQ(Refusal([](const char* what, uint64_t, uint64_t) {
              return std::string(what) == "restoring" ? absl::CancelledError("enough")
                                                      : absl::OkStatus();
            }),
            "enough");
  {
    const int etcd = open(database_.c_str(), O_RDWR | O_CLOEXEC);
    ASSERT_EQ(flock(etcd, LOCK_EX), 0);
    EXPECT_THAT(Refusal(), HasSubstr("etcd is still running on " + folder_));
    close(etcd);
  }
  log_.Entry(2, 6, AddSelf(), 1);
  WriteLog();
  EXPECT_THAT(Refusal(), HasSubstr("a membership change at entry 6"));
  log_.State(2, 0, 9);
  WriteLog();
  EXPECT_THAT(Refusal(), HasSubstr("the WAL ends before its commit index"));
  std::ofstream(database_, std::ios::binary) << "junk";
  EXPECT_THAT(Refusal(), HasSubstr("not an etcd database file"));
  std::filesystem::remove(database_);
  EXPECT_THAT(Refusal(), HasSubstr("without a database"));
}

}  // namespace
}  // namespace pintle::server::takeover
