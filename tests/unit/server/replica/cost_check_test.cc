// Small requests that cost much: before their proposal, and in one apply batch.
#include "server/replica/requests/cost_check.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "kv/record/memory_backend.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/errors.h"
#include "tests/unit/server/replica/virtual_cluster.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

bool ParsedTxnMayBeCostly(const kv::TxnRequest& txn) {
  const auto costly = [](const kv::TxnOp& op) {
    if (const auto* put = std::get_if<kv::PutRequest>(&op))
      return put->lease || put->prev_kv || put->ignore_value;
    if (const auto* range = std::get_if<kv::RangeRequest>(&op)) return !range->range.single();
    if (const auto* deletion = std::get_if<kv::DeleteRangeRequest>(&op))
      return deletion->prev_kv || !deletion->range.single();
    return std::get<std::shared_ptr<kv::TxnRequest>>(op) != nullptr;
  };
  const auto walks = [](const kv::Compare& compare) {
    return !compare.range.single() || compare.target == kv::Compare::Target::kValue;
  };
  return std::ranges::any_of(txn.compares, walks) || std::ranges::any_of(txn.success, costly) ||
         std::ranges::any_of(txn.failure, costly);
}

TEST(MayBeCostly, MissesNothingThatTheParserFinds) {
  etcdserverpb::TxnRequest update;
  update.add_compare()->set_target(etcdserverpb::Compare::MOD);
  update.mutable_compare(0)->set_key("key");
  update.mutable_compare(0)->set_mod_revision(3);
  update.add_success()->mutable_request_put()->set_value("\x18\x03");
  update.add_success()->mutable_request_delete_range()->set_key("\x18\x01");
  update.add_failure()->mutable_request_range()->set_key("key");
  ASSERT_FALSE(MayBeCostly(RequestKind::kTxn, update.SerializeAsString()));
  std::mt19937 random(1);
  int costly = 0;
  for (int round = 0; round < 30'000; ++round) {
    std::string body = update.SerializeAsString();
    for (int i = 0; i <= round % 2; ++i)
      body[random() % body.size()] = static_cast<char>(random() % (round % 3 == 0 ? 256 : 48));
    const absl::StatusOr<kv::Command> command = DecodeCommand(RequestKind::kTxn, body);
    if (!command.ok() || !ParsedTxnMayBeCostly(std::get<kv::TxnRequest>(*command))) continue;
    ++costly;
    ASSERT_TRUE(MayBeCostly(RequestKind::kTxn, body)) << absl::BytesToHexString(body);
  }
  EXPECT_GT(costly, 20);
  update.mutable_compare(0)->set_range_end("l");
  EXPECT_TRUE(MayBeCostly(RequestKind::kTxn, update.SerializeAsString()));
}

TEST(CostCheck, CountsAPlanUntilItIsDropped) {
  kv::MemoryBackend backend;
  const std::unique_ptr<kv::Store> store = kv::Store::Open(backend, {}).value();
  kv::TxnRequest puts;
  for (int i = 0; i < 10'000; ++i)
    puts.success.emplace_back(kv::PutRequest{.key = std::to_string(i)});
  store->Apply(puts);
  ASSERT_TRUE(store->Write(kv::Sequence(1), 1).ok());
  store->Publish();
  etcdserverpb::TxnRequest txn;
  for (int i = 0; i < 100; ++i) {
    etcdserverpb::RangeRequest& range = *txn.add_success()->mutable_request_range();
    range.set_key("0");
    range.set_range_end("a");
  }
  const std::string body = txn.SerializeAsString();
  const kv::auth::Caller caller = kv::auth::Caller::Cluster();

  const StandingClock clock;
  storage::MemoryFileSystem files;
  SnapshotMailbox mailbox;
  const PeerMemory no_peers(
      {1, 0, clock, files, "/d", [] { return std::make_shared<MemberList>(); }, mailbox});
  CostCheck check(*store, /*memory_limit_bytes=*/0, no_peers);
  absl::StatusOr<Applied> response;
  const auto admit = [&] {
    LocalMember::ProposeDone done = [&](absl::StatusOr<Applied> got) { response = std::move(got); };
    return check.Admit(caller, RequestKind::kTxn, body, done) ? std::move(done) : nullptr;
  };
  LocalMember::ProposeDone first = admit();
  ASSERT_TRUE(first != nullptr);
  EXPECT_TRUE(admit() == nullptr);
  EXPECT_EQ(response.status(), ErrTooManyRequests());

  Applied applied;
  std::vector<kv::Event> events;
  const kv::Command command = DecodeCommand(RequestKind::kTxn, body).value();
  ASSERT_TRUE(store->ApplyInBatch(caller, command, events, &applied.unread).ok());
  first(std::move(applied));
  kv::ReadPlanPtr plan = std::move(response.value().unread);
  EXPECT_GT(plan->memory_bytes(), 0);
  EXPECT_TRUE(admit() == nullptr);
  plan = nullptr;
  EXPECT_TRUE(admit() != nullptr);
}

TEST(CostCheck, AMemberThatIsBehindCountsTheKeysOfADeletionOnlyOnceItHasCaughtUp) {
  VirtualCluster cluster(/*seed=*/1);
  const size_t leader = cluster.RunUntilLeader(), behind = (leader + 1) % VirtualCluster::kMembers;
  cluster.CutOff(behind);
  cluster.Put(leader);
  cluster.Run(3);
  const int64_t revision = cluster.member(leader).store().view()->revision();
  ASSERT_LT(cluster.member(behind).store().view()->revision(), revision);
  cluster.Heal();
  etcdserverpb::DeleteRangeRequest all;
  all.set_key(std::string(1, '\0'));
  all.set_range_end(all.key());
  absl::StatusOr<Applied> response;
  cluster.member(behind).Propose(RequestKind::kDeleteRange, all.SerializeAsString(),
                                 [&](absl::StatusOr<Applied> got) { response = std::move(got); });
  const size_t later_put = cluster.Put(behind);  // it does not wait, and so comes first
  cluster.Run(10);
  EXPECT_EQ(cluster.writes()[later_put].revision, revision + 1);
  EXPECT_EQ(response.value().revision, revision + 2);
}

TEST(MayDeleteMany, FindsRangesAtAnyDepthButNoSingleKey) {
  etcdserverpb::TxnRequest txn;
  txn.add_compare()->set_range_end("z");
  txn.add_success()->mutable_request_delete_range()->set_prev_kv(true);
  EXPECT_FALSE(MayDeleteMany(RequestKind::kTxn, txn.SerializeAsString()));
  txn.add_failure()->mutable_request_delete_range()->set_range_end("z");
  EXPECT_TRUE(MayDeleteMany(RequestKind::kTxn, txn.SerializeAsString()));
  etcdserverpb::TxnRequest outer;
  *outer.add_success()->mutable_request_txn() = txn;
  EXPECT_TRUE(MayDeleteMany(RequestKind::kTxn, outer.SerializeAsString()));
  EXPECT_TRUE(MayDeleteMany(RequestKind::kLeaseRevoke, ""));
}

TEST(ApplyBatch, EndsWhenItsChangesTakeMuchMemory) {
  VirtualCluster cluster(/*seed=*/1);
  VirtualMember& leader = cluster.member(cluster.RunUntilLeader());
  int applied_puts = 0;
  int64_t largest_batch = 0;
  const auto done = [&](const absl::StatusOr<Applied>& applied) {
    ASSERT_TRUE(applied.ok()) << applied.status();
    ++applied_puts;
    largest_batch = std::max(largest_batch, leader.store().view()->revision() - applied->revision);
  };
  etcdserverpb::PutRequest put;
  put.set_key("key");
  put.set_value(std::string(1 << 20, 'v'));
  leader.Propose(RequestKind::kPut, put.SerializeAsString(), done);
  cluster.Run(2);
  put.clear_value();
  put.set_ignore_value(true);
  for (int i = 0; i < 80; ++i) leader.Propose(RequestKind::kPut, put.SerializeAsString(), done);
  cluster.Run(5);
  EXPECT_EQ(applied_puts, 81);
  EXPECT_EQ(largest_batch, 31);  // after the first of 32
  for (size_t place = 0; place < VirtualCluster::kMembers; ++place)
    EXPECT_EQ(cluster.member(place).store().view()->revision(), leader.store().view()->revision());
}

}  // namespace
}  // namespace pintle::server::replica
