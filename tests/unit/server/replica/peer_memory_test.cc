#include "server/replica/cluster/peer_memory.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <memory>
#include <variant>

#include "absl/strings/str_cat.h"
#include "proto/pintle/peer.pb.h"
#include "tests/unit/server/replica/virtual_member.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

class PeerMemoryTest : public ::testing::Test {
 protected:
  PeerMemoryTest() {
    list_->members = {{.id = 1}, {.id = 2}, {.id = 3, .is_learner = true}};
    Start(1, 900);
    Start(2, 800);
    Start(3, 100);
  }

  void Start(uint64_t member, int64_t limit_bytes) {
    for (const auto& event : mailbox_.queue().TakeAll()) std::get<SnapshotMailbox::Task>(event)();
    files_.Crash();
    const std::string directory = absl::StrCat("/", member);
    ASSERT_TRUE(files_.MakeFolder(directory).ok());
    members_[member] = std::make_unique<PeerMemory>(
        PeerMemory::Dependencies{member, limit_bytes, clock_, files_, directory + "/limits",
                                 [this] { return list_; }, mailbox_});
  }
  void Report(uint64_t from, uint64_t to) {
    pintlepb::MemberStatus status;
    status.set_member(from);
    members_[from]->AddTo(status);
    members_[to]->Heard(status);
  }
  // 0: its own.
  int64_t LowestFor(uint64_t member) {
    return members_[member]->Lowest().value_or(PeerMemory::Limit()).bytes;
  }

  StandingClock clock_;
  storage::MemoryFileSystem files_;
  SnapshotMailbox mailbox_;
  const std::shared_ptr<MemberList> list_ = std::make_shared<MemberList>();
  std::map<uint64_t, std::unique_ptr<PeerMemory>> members_;
};

TEST_F(PeerMemoryTest, ALimitOutlastsARestartAndReachesMembersThatNeverMetItsOwner) {
  Report(3, 2);
  Start(2, 800);
  EXPECT_EQ(LowestFor(2), 100);
  Report(2, 1);
  EXPECT_EQ(LowestFor(1), 100);
  Report(2, 3);
  EXPECT_EQ(LowestFor(3), 0);
  list_->members.pop_back();
  EXPECT_EQ(LowestFor(1), 800);
  EXPECT_EQ(LowestFor(2), 0);
}

TEST_F(PeerMemoryTest, OnlyTheMemberItselfRaisesItsLimit) {
  Report(3, 1);
  Report(3, 2);
  Start(3, 500);
  Report(3, 1);
  Report(2, 1);
  EXPECT_EQ(LowestFor(1), 500);
  clock_.Advance(PeerMemory::kOwnReportCountsFor);
  Report(1, 2);
  EXPECT_EQ(LowestFor(2), 100);
  Report(2, 1);
  EXPECT_EQ(LowestFor(1), 100);
}

}  // namespace
}  // namespace pintle::server::replica
