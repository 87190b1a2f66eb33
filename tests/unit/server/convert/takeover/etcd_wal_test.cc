// etcd's log as etcd reads it: entries that replace others, several files, and a last write that
// was cut short; everything else that is not what was written is damage.
#include "server/convert/takeover/etcd_wal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "tests/unit/server/convert/takeover/etcd_log.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::takeover {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const std::string kFolder = "/wal";
constexpr size_t kRoom = 4096;  // zeros behind the last record

const backup::StoppableProgress kSilent = [](const char*, uint64_t, uint64_t) {
  return absl::OkStatus();
};

class EtcdWalTest : public testing::Test {
 protected:
  EtcdWalTest() { EXPECT_TRUE(files_.MakeFolder(kFolder).ok()); }

  void Keep(const std::string& name, const std::string& bytes) {
    const auto file = *files_.OpenForWrite(kFolder + "/" + name);
    ASSERT_TRUE(file->Truncate(0).ok());
    const std::string_view piece = bytes;
    ASSERT_TRUE(file->WriteAt(0, std::span(&piece, 1)).ok());
  }
  void Keep(const EtcdLog& log) { Keep(log.name(), log.bytes()); }

  absl::StatusOr<std::unique_ptr<EtcdWal>> Read() {
    return EtcdWal::Read(files_, kFolder, kSilent);
  }

  // Term and data of every entry.
  static std::vector<std::string> Entries(const EtcdWal& wal) {
    std::vector<std::string> entries;
    for (raft::Index i = wal.first(); i <= wal.last(); ++i) {
      entries.push_back(std::to_string(wal.At(i).term) + " " + *wal.DataOf(i));
    }
    return entries;
  }

  storage::MemoryFileSystem files_;
};

TEST_F(EtcdWalTest, AFollowerSeesWhatAReaderOfTheWholeLogSees) {
  constexpr auto kRunning = EtcdWal::Writer::kRunning;
  std::mt19937 random(7);
  EtcdLog log;
  Keep(log);
  const auto follower = *EtcdWal::Read(files_, kFolder, kSilent, kRunning);
  for (uint64_t step = 0, term = 1, index = 0; step < 100; ++step) {
    if (index > 2 && random() % 8 == 0) {  // a new leader replaces the last entries
      ++term;
      index -= 2;
    }
    const size_t before = log.bytes().size();
    log.Entry(term, ++index, std::string(random() % (step % 10 == 0 ? 70'000 : 300), 'd'));
    const size_t written = before + random() % (log.bytes().size() - before);
    Keep(log.name(), log.bytes().substr(0, written) + std::string(random() % 2 * 80'000, '\0'));
    ASSERT_TRUE(follower->ReadMore(kRunning).ok());
    Keep(log);
    if (random() % 10 == 0) {
      log.Cut();
      Keep(log);
    }
    ASSERT_TRUE(follower->ReadMore(kRunning).ok());
    ASSERT_EQ(Entries(*follower), Entries(**Read())) << step;
  }
}

TEST_F(EtcdWalTest, AFollowerNoticesAFileThatItHasMissed) {
  EtcdLog log;
  Keep(log);
  const auto follower = *Read();
  log.Cut();
  log.Cut();
  Keep(log);
  EXPECT_TRUE(absl::IsAborted(follower->ReadMore(EtcdWal::Writer::kRunning)));
}

TEST_F(EtcdWalTest, ReadsWhatSeveralFilesSay) {
  EtcdLog log;
  log.Entry(1, 1, "conf", 1);
  log.Entry(2, 2, "");
  log.Entry(2, 3, "lost");
  log.State(2, 7, 2);
  Keep(log);
  log.Cut();
  log.Entry(3, 3, "three");
  log.Entry(3, 4, "four");
  log.State(3, 8, 3);
  log.Snapshot(3, 3);
  log.Snapshot(3, 4);  // not known to be committed
  Keep(log.name(), log.bytes() + std::string(kRoom, '\0'));
  const auto wal = Read();
  ASSERT_TRUE(wal.ok()) << wal.status();
  EXPECT_EQ((*wal)->member_id(), EtcdLog::kMember);
  EXPECT_EQ((*wal)->cluster_id(), EtcdLog::kCluster);
  EXPECT_THAT(Entries(**wal), ElementsAre("1 conf", "2 ", "3 three", "3 four"));
  EXPECT_EQ((*wal)->At(raft::Index(1)).type, EtcdEntryType::kConfChange);
  EXPECT_EQ((*wal)->hard_state(),
            (raft::HardState{raft::Term(3), raft::MemberId(8), raft::Index(3)}));
  EXPECT_THAT((*wal)->snapshots(),
              ElementsAre(raft::EntryId{}, raft::EntryId{raft::Term(3), raft::Index(3)}));
  EXPECT_EQ((*wal)->torn(), "");
}

TEST_F(EtcdWalTest, BeginsAnewBehindASnapshotOfTheLeaders) {
  EtcdLog log;
  log.Entry(1, 1, "old");
  log.Snapshot(4, 100);
  log.Entry(4, 101, "new");
  log.State(4, 0, 100);
  Keep(log);
  const auto wal = Read();
  ASSERT_TRUE(wal.ok()) << wal.status();
  EXPECT_EQ((*wal)->first(), raft::Index(101));
  EXPECT_THAT(Entries(**wal), ElementsAre("4 new"));
}

TEST_F(EtcdWalTest, KeepsItsEntriesWhenASnapshotIsNotKnownToBeCommitted) {
  EtcdLog log;
  log.Entry(1, 1, "old");
  log.State(1, 0, 1);
  log.Snapshot(4, 100);
  Keep(log);
  const auto wal = Read();
  ASSERT_TRUE(wal.ok()) << wal.status();
  EXPECT_THAT(Entries(**wal), ElementsAre("1 old"));
  EXPECT_THAT((*wal)->snapshots(), ElementsAre(raft::EntryId{}));
}

TEST_F(EtcdWalTest, OldFilesMayBeGone) {
  EtcdLog log;
  log.Entry(1, 1, "one");
  log.Cut();
  log.Entry(1, 2, "two");
  Keep(log);
  const auto wal = Read();
  ASSERT_TRUE(wal.ok()) << wal.status();
  EXPECT_EQ((*wal)->first(), raft::Index(2));
}

TEST_F(EtcdWalTest, DropsALastWriteThatWasCutShort) {
  EtcdLog log;
  log.Entry(1, 1, "kept");
  const std::string before = log.bytes();
  log.Entry(1, 2, std::string(3000, 'x'));
  const std::string whole = log.bytes();
  std::string hole = whole + std::string(kRoom, '\0');  // a sector that was never written
  hole.replace(before.size() + 1024 - before.size() % 512, 512, std::string(512, '\0'));
  for (const std::string& torn :
       {whole.substr(0, before.size() + 3), whole.substr(0, before.size() + 700), hole}) {
    Keep(log.name(), torn);
    const auto wal = Read();
    ASSERT_TRUE(wal.ok()) << wal.status();
    EXPECT_THAT(Entries(**wal), ElementsAre("1 kept"));
    EXPECT_THAT((*wal)->torn(), HasSubstr("byte " + std::to_string(before.size())));
  }
}

TEST_F(EtcdWalTest, RefusesDamage) {
  EtcdLog log;
  log.Entry(1, 1, std::string(100, 'x'));
  std::string first = log.bytes();
  const std::string first_name = log.name();
  log.Cut();
  log.Entry(1, 2, "two");
  Keep(log);
  const auto refusal = [&](const std::string& bytes) {
    Keep(first_name, bytes);
    const auto wal = Read();
    EXPECT_TRUE(absl::IsDataLoss(wal.status())) << wal.status();
    return std::string(wal.status().message());
  };
  Keep(first_name, first);
  EXPECT_TRUE(Read().ok());
  // Cut short, but not the last write.
  EXPECT_THAT(refusal(first.substr(0, first.size() - 8)), HasSubstr("a record is truncated"));
  std::string flipped = first;
  flipped[first.size() - 20] = 'y';
  EXPECT_THAT(refusal(flipped), HasSubstr("a record is corrupt"));
  // A file that continues another one.
  EXPECT_THAT(refusal(EtcdLog().bytes()), HasSubstr("a record is corrupt"));
}

TEST_F(EtcdWalTest, RefusesWhatIsNoLog) {
  EXPECT_TRUE(absl::IsNotFound(Read().status()));
  Keep("0000000000000000-0000000000000000.wal", "");
  EXPECT_THAT(std::string(Read().status().message()), HasSubstr("has no member or cluster ID"));
  EtcdLog log;
  log.Entry(1, 1, "one");
  log.Entry(1, 3, "three");
  Keep(log);
  EXPECT_THAT(std::string(Read().status().message()), HasSubstr("entries are missing"));
}

}  // namespace
}  // namespace pintle::server::takeover
