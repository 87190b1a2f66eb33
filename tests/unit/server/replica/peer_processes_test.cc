#include "server/replica/peers/peer_processes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace pintle::server::replica {
namespace {

class PeerProcessesTest : public testing::Test {
 protected:
  static constexpr raft::MemberId kPeer{2};
  static constexpr ProcessId kFirst{1};
  static constexpr ProcessId kSecond{2};

  // nullopt: accepted. Each hello takes a second.
  std::optional<Refusal> HelloFrom(ProcessId process, const std::string& source = "b") {
    now_ += absl::Seconds(1);
    refused_ = processes_.Review({.from = kPeer, .process = process}, source, incumbent_, now_);
    return refused_ ? std::optional(refused_->reason) : std::nullopt;
  }
  void CheckFinds(std::optional<ProcessId> process) {
    processes_.CheckStarted(kPeer);
    if (!process) return processes_.CheckEnded(kPeer, std::nullopt);
    processes_.CheckEnded(kPeer, PeerProcesses::Responder{*process, "http://a:1"});
  }
  std::vector<std::string> Reported() { return processes_.CloneSources(now_)[kPeer.value()]; }

  PeerProcesses processes_;
  std::optional<PeerProcesses::Incumbent> incumbent_{{kFirst, "a"}};
  std::optional<HelloRefused> refused_;
  absl::Time now_;
};

TEST_F(PeerProcessesTest, StopsACloneOnlyIfBothListsHaveTheUrl) {
  EXPECT_EQ(HelloFrom(kSecond), Refusal::kOther);
  CheckFinds(kFirst);
  EXPECT_THAT(Reported(), testing::IsEmpty()) << "the hello may have outlived its process";
  ASSERT_EQ(HelloFrom(kSecond), Refusal::kClone);
  EXPECT_TRUE(IsBinding(*refused_, kPeer, {.peers = {{kPeer, {"http://a:1"}}}}));
  EXPECT_FALSE(IsBinding(*refused_, kPeer, {.peers = {{kPeer, {"http://a:12"}}}}));
  EXPECT_THAT(Reported(), testing::ElementsAre("b"));
  now_ += PeerProcesses::kForgetAfter;
  EXPECT_THAT(Reported(), testing::IsEmpty());
}

TEST_F(PeerProcessesTest, IgnoresACheckThatStartedBeforeARestart) {
  processes_.CheckStarted(kPeer);
  EXPECT_EQ(HelloFrom(kSecond), Refusal::kOther);
  processes_.CheckEnded(kPeer, PeerProcesses::Responder{kFirst, "http://a:1"});
  EXPECT_EQ(HelloFrom(kSecond), Refusal::kOther);
  CheckFinds(kSecond);
  EXPECT_EQ(HelloFrom(kSecond), std::nullopt);
}

TEST_F(PeerProcessesTest, RejectsAKnownCloneWhileTheMemberIsDownUntilItsUrlChanges) {
  constexpr ProcessId kCopy{77};
  HelloFrom(kCopy);
  CheckFinds(kFirst);
  EXPECT_EQ(HelloFrom(kCopy), Refusal::kClone);
  incumbent_.reset();
  CheckFinds(std::nullopt);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(HelloFrom(kCopy), Refusal::kOther);
  EXPECT_THAT(refused_->text, testing::HasSubstr("restart this one"));
  EXPECT_EQ(HelloFrom(kSecond), std::nullopt);
  processes_.Forget(kPeer);
  EXPECT_EQ(HelloFrom(kCopy), std::nullopt);
}

TEST_F(PeerProcessesTest, KeepsTheIncumbentWhileItSendsIfTheListedUrlIsSilent) {
  for (int i = 0; i < 20; ++i) {
    ++incumbent_->received;
    EXPECT_EQ(HelloFrom(kSecond), Refusal::kOther);
    CheckFinds(std::nullopt);
  }
  EXPECT_THAT(Reported(), testing::ElementsAre("b"));
  now_ += PeerProcesses::kMaxSilence;
  EXPECT_EQ(HelloFrom(kSecond), std::nullopt);
  EXPECT_THAT(Reported(), testing::IsEmpty());
}

TEST_F(PeerProcessesTest, AcceptsAnySourceButReportsTwoThatTakeTurns) {
  for (const char* source : {"b", "a", "b", "a", "b", "a"}) {
    EXPECT_THAT(Reported(), testing::IsEmpty());
    EXPECT_EQ(HelloFrom(kFirst, source), std::nullopt);
    incumbent_->source = source;
  }
  EXPECT_THAT(Reported(), testing::UnorderedElementsAre("a", "b"));
}

}  // namespace
}  // namespace pintle::server::replica
