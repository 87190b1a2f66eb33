// Questions about leases while leaders come and go. Time, leader and answers are the test's.
#include "server/replica/leases/lease_asker.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "proto/pintle/peer.pb.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

class HandClock final : public Clock {
 public:
  absl::Time Now() const override { return now; }
  absl::Time now = absl::FromUnixSeconds(1000);
};

void Respond(PeerTransport::AskDone& done, const LeaseAnswers& answers) {
  pintlepb::PeerResponse response;
  for (const LeaseAnswer& answer : answers) {
    pintlepb::LeaseResponse::Lease& lease = *response.mutable_leases()->add_leases();
    lease.set_is_leader(answer.is_leader);
    lease.set_ttl_seconds(answer.ttl_seconds);
  }
  done(&response);
}

class HeldQuestions final : public PeerTransport {
 public:
  absl::Status Start(PeerSelf, PeerHandler&) override { return absl::OkStatus(); }
  void SetPeers(PeerSet) override {}
  void Stop() override {}
  void Send(std::vector<raft::Message>) override {}
  void Ask(raft::MemberId peer, const pintlepb::PeerRequest& request, absl::Duration timeout,
           AskDone done) override {
    asked.push_back({peer, timeout, std::move(done)});
    EXPECT_TRUE(request.leases().renews());
    for (const int64_t id : request.leases().ids()) asked.back().question.ids.emplace_back(id);
  }
  Stats stats() const override { return {}; }
  std::map<uint64_t, uint32_t> ConnectedLevels() const override { return {}; }

  struct Asked {
    raft::MemberId peer;
    absl::Duration timeout;
    AskDone done;
    LeaseQuestion question{};
  };
  std::deque<Asked> asked;
};

class LeaseAskerTest : public ::testing::Test, public LeaseAsker::OwnMember {
 protected:
  // Renews the leases 1 to `count`.
  void Ask(size_t count = 1) {
    LeaseQuestion question;
    for (size_t id = 1; id <= count; ++id) question.ids.emplace_back(static_cast<int64_t>(id));
    asker_.Ask(question, [this](const absl::StatusOr<LeaseAnswers>& batch) {
      if (batch.ok()) {
        answers_.insert(answers_.end(), batch->begin(), batch->end());
      } else {
        answers_.emplace_back(batch.status());
      }
    });
  }
  // Plays the leader, with each lease's id as its TTL. Returns the number of messages.
  size_t Serve() {
    size_t messages = 0;
    for (; !transport_.asked.empty(); transport_.asked.pop_front(), ++messages) {
      LeaseAnswers answers;
      for (const kv::LeaseId id : transport_.asked.front().question.ids) {
        answers.push_back({true, id.value(), id.value()});
      }
      Respond(transport_.asked.front().done, answers);
    }
    return messages;
  }
  // What the transport was asked last is answered.
  void Answer(bool is_leader) {
    Respond(transport_.asked.back().done, {{.is_leader = is_leader, .ttl_seconds = 60}});
  }

  raft::MemberId leader() const override { return leader_; }
  raft::Term term() const override { return raft::Term(7); }
  void Answer(const LeaseQuestion&, LeaseAsker::OwnDone done) override {
    done(LeaseAnswers{{.is_leader = lead_, .ttl_seconds = 30}});
  }

  HandClock clock_;
  HeldQuestions transport_;
  raft::MemberId leader_{2};
  bool lead_ = false;
  std::vector<absl::StatusOr<LeaseAnswer>> answers_;
  LeaseAsker asker_{{.self = raft::MemberId(1),
                     .own = *this,
                     .transport = transport_,
                     .clock = clock_,
                     .patience = absl::Seconds(7),
                     .peer_patience = absl::Seconds(1)}};
};

TEST_F(LeaseAskerTest, TheLeaderAnswersItself) {
  lead_ = true;
  leader_ = raft::MemberId(1);
  Ask();
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0]->ttl_seconds, 30);
  EXPECT_TRUE(transport_.asked.empty());
}

TEST_F(LeaseAskerTest, AnOldLeadersRefusalIsNoAnswer) {
  Ask();
  ASSERT_EQ(transport_.asked.size(), 1u);
  EXPECT_EQ(transport_.asked[0].peer, raft::MemberId(2));
  EXPECT_EQ(transport_.asked[0].timeout, absl::Seconds(1));
  Answer(/*is_leader=*/false);
  leader_ = raft::kNoMember;
  asker_.Retry();
  EXPECT_EQ(transport_.asked.size(), 1u);
  leader_ = raft::MemberId(3);
  asker_.Retry();
  ASSERT_EQ(transport_.asked.size(), 2u);
  EXPECT_EQ(transport_.asked[1].peer, raft::MemberId(3));
  EXPECT_TRUE(answers_.empty());
  Answer(/*is_leader=*/true);
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0]->ttl_seconds, 60);
  asker_.Retry();
  EXPECT_EQ(transport_.asked.size(), 2u);
}

TEST_F(LeaseAskerTest, WhoHasBeenElectedJustNowAnswersWhenItCan) {
  leader_ = raft::MemberId(1);
  Ask();
  EXPECT_TRUE(answers_.empty());
  lead_ = true;
  asker_.Retry();
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_TRUE(answers_[0].ok());
}

TEST_F(LeaseAskerTest, TimeIsUp) {
  leader_ = raft::kNoMember;
  Ask();
  clock_.now += absl::Seconds(6);
  asker_.Retry();
  EXPECT_TRUE(answers_.empty());
  leader_ = raft::MemberId(2);
  asker_.Retry();
  ASSERT_EQ(transport_.asked.size(), 1u);
  EXPECT_EQ(transport_.asked[0].timeout, absl::Seconds(1));
  clock_.now += absl::Seconds(1);
  transport_.asked[0].done(nullptr);
  asker_.Retry();
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0].status(), ErrTimeout());
  leader_ = raft::kNoMember;
  Ask();
  clock_.now += absl::Seconds(7);
  asker_.Retry();
  ASSERT_EQ(answers_.size(), 2u);
  EXPECT_EQ(answers_[1].status(), ErrNoLeader());
}

TEST_F(LeaseAskerTest, EverybodyHearsThatItHasStopped) {
  leader_ = raft::kNoMember;
  Ask();
  asker_.Close();
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0].status(), ErrStopped());
  leader_ = raft::MemberId(2);
  Ask();
  ASSERT_EQ(answers_.size(), 2u);
  EXPECT_EQ(answers_[1].status(), ErrStopped());
  EXPECT_TRUE(transport_.asked.empty());
}

TEST_F(LeaseAskerTest, SendsABatchAsOneRequest) {
  Ask(2000);
  EXPECT_EQ(Serve(), 1u);
  ASSERT_EQ(answers_.size(), 2000u);
  for (size_t i = 0; i < answers_.size(); ++i) {
    ASSERT_EQ(answers_[i]->ttl_seconds, static_cast<int64_t>(i + 1));
  }
}

TEST_F(LeaseAskerTest, RepeatsOnlyTheUnansweredLeasesOfABatch) {
  Ask(3);
  Answer(/*is_leader=*/true);  // too short for the batch, so it is ignored
  asker_.Retry();
  Respond(transport_.asked.at(1).done, {{true, 1, 1}, {}, {true, 3, 3}});
  EXPECT_TRUE(answers_.empty());
  EXPECT_EQ(transport_.asked.at(2).question.ids, std::vector{kv::LeaseId(2)});
  Answer(/*is_leader=*/true);
  ASSERT_EQ(answers_.size(), 3u);
  EXPECT_EQ(answers_[1]->ttl_seconds, 60);
  EXPECT_EQ(answers_[2]->ttl_seconds, 3);
}

}  // namespace
}  // namespace pintle::server::replica
