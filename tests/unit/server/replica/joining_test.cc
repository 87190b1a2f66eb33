// Somebody who has joined and was not reached by any leader yet: whom it greets, and how it hears
// that it was removed before.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "kv/record/memory_backend.h"
#include "tests/unit/server/replica/virtual_member.h"

namespace pintle::server::replica {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr uint64_t kSelf = 4;

// Remembers whom it was told to talk to.
class Book final : public PeerTransport {
 public:
  absl::Status Start(PeerSelf, PeerHandler&) override { return absl::OkStatus(); }
  void Stop() override {}
  void Send(std::vector<raft::Message>) override {}
  void SetPeers(PeerSet peers) override { peers_ = std::move(peers); }
  void Ask(raft::MemberId, const pintlepb::PeerRequest&, absl::Duration, AskDone done) override {
    done(nullptr);
  }
  Stats stats() const override { return {}; }
  std::map<uint64_t, uint32_t> ConnectedLevels() const override { return {}; }

  std::vector<uint64_t> peers() const {
    std::vector<uint64_t> ids;
    for (const Peer& peer : peers_.peers) ids.push_back(peer.id.value());
    return ids;
  }
  storage::DataDirId DataDirOf(uint64_t id) const {
    const auto peer = std::ranges::find(peers_.peers, raft::MemberId(id), &Peer::id);
    return peer == peers_.peers.end() ? storage::DataDirId{} : peer->data_dir;
  }
  std::vector<std::string> UrlsOf(uint64_t id) const {
    const auto peer = std::ranges::find(peers_.peers, raft::MemberId(id), &Peer::id);
    return peer == peers_.peers.end() ? std::vector<std::string>{} : peer->urls;
  }

 private:
  PeerSet peers_;
};

class JoiningTest : public ::testing::Test {
 protected:
  JoiningTest() { EXPECT_TRUE(disk_.MakeFolder("/disk").ok()); }

  absl::StatusOr<std::unique_ptr<Member>> Open() {
    MemberOptions options{.cluster_id = 1, .member_id = kSelf};
    host_.members = answer_;
    return OpenWith(std::move(options));
  }
  // With a store that is empty at each start.
  absl::StatusOr<std::unique_ptr<Member>> OpenWith(MemberOptions options) {
    options.data_dir = "/disk/data";
    options.wal = {.first_segment_bytes = 4096, .largest_segment_bytes = 8192, .sector_bytes = 512};
    return Member::Open(
        std::move(options),
        {.files = disk_, .clock = clock_, .random = random_, .transport = book_, .host = host_});
  }

  storage::MemoryFileSystem disk_;
  StandingClock clock_;
  SeededRandom random_{1};
  Book book_;
  TestHost host_;
  absl::StatusOr<MemberList> answer_ = MemberList{
      .members = {{.id = 1, .peer_urls = {"http://a:1"}}, {.id = kSelf}}, .removed = {9}};
};

TEST_F(JoiningTest, WhoHasNotBeenReachedGreetsThoseThatItWasToldOf) {
  const auto member = Open();
  ASSERT_TRUE(member.ok()) << member.status();
  EXPECT_THAT(book_.peers(), ElementsAre(1, kSelf));
  EXPECT_THAT((*member)->members(), IsEmpty()) << "only the log says who belongs to the cluster";
}

TEST_F(JoiningTest, WhoWasRemovedMeanwhileHearsItAtTheNextStart) {
  ASSERT_TRUE(Open().ok());
  answer_->members.pop_back();
  answer_->removed.push_back(kSelf);
  const absl::Status refused = Open().status();
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()),
              HasSubstr("the member has been permanently removed from the cluster"));
}

TEST_F(JoiningTest, WhereNobodyAnswersTheStartFails) {
  answer_ = absl::DeadlineExceededError("cannot join the cluster: no member has responded");
  EXPECT_EQ(Open().status(), answer_.status());
}

// A store that was lost or damaged is empty for a while, and another member may come back without
// its data just then.
TEST_F(JoiningTest, WhoHasWhichDataDirIsKnownWithoutTheStore) {
  const MemberOptions founding{.cluster_id = 1, .member_id = 1, .members = {{.id = 1}, {.id = 2}}};
  ASSERT_TRUE(OpenWith(founding).ok());
  EXPECT_EQ(book_.DataDirOf(2), storage::DataDirId{});
  constexpr storage::DataDirId kTwos{.high = 2, .low = 22};
  storage::PeerNotes noted(disk_, "/disk/data/member/peers");
  ASSERT_TRUE(noted.Note(kv::Sequence(1), {{raft::MemberId(2), {kTwos, {}}}}, {}).ok());
  ASSERT_TRUE(OpenWith(founding).ok());
  EXPECT_EQ(book_.DataDirOf(2), kTwos);
}

// The log cannot be applied before there is a leader, and there is none before the members have
// found each other.
TEST_F(JoiningTest, WhereTheOthersAreIsKnownWithoutTheStore) {
  const MemberOptions founding{.cluster_id = 1,
                               .member_id = 1,
                               .members = {{.id = 1}, {.id = 2, .peer_urls = {"http://old:2380"}}}};
  ASSERT_TRUE(OpenWith(founding).ok());
  EXPECT_EQ(book_.UrlsOf(2), std::vector<std::string>{"http://old:2380"});
  storage::PeerNotes noted(disk_, "/disk/data/member/peers");
  ASSERT_TRUE(noted
                  .Note(kv::Sequence(9),
                        {{raft::MemberId(2), {{}, {"http://new:2380"}}},
                         {raft::MemberId(3), {{}, {"http://three:2380"}}}},
                        {})
                  .ok());
  ASSERT_TRUE(OpenWith(founding).ok());
  EXPECT_EQ(book_.UrlsOf(2), std::vector<std::string>{"http://new:2380"});
  EXPECT_EQ(book_.UrlsOf(3), std::vector<std::string>{"http://three:2380"});
}

}  // namespace
}  // namespace pintle::server::replica
