// The pure parts of record repair. The simulator and tests/e2e/faults test the whole.
#include <gtest/gtest.h>

#include <random>

#include "absl/strings/escaping.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/damage/missing_records.h"
#include "server/replica/damage/peer_history.h"
#include "server/replica/requests/value_check.h"
#include "server/replica/store/chain_history.h"

namespace pintle::server::replica {
namespace {

RecordCopy CopyOfPair(const kv::KeyValue& pair) {
  return {{{pair.mod_revision, 0}, pair.version == 0}, base::SharedBytes(kv::EncodeKeyValue(pair))};
}

bool IsAccepted(const RecordRequest& request) {
  pintlepb::RecordRequest message;
  ToProto(request, message);
  RecordRequest received;
  return FromProto(message, received);
}

TEST(RecordMessages, ARequestNeedsAscendingSpansWithinTheLimit) {
  EXPECT_TRUE(IsAccepted({9, {{{2, 0}, {3, 1}}, {{3, 2}, {3, 2}}}}));
  EXPECT_FALSE(IsAccepted({9, {}}));
  EXPECT_FALSE(IsAccepted({9, {{{2, 0}, {3, 1}}, {{3, 1}, {4, 0}}}})) << "spans overlap";
  EXPECT_FALSE(IsAccepted({9, {{{3, 0}, {2, 0}}}}));
  EXPECT_FALSE(IsAccepted({9, {{{2, -1}, {3, 0}}}}));
  EXPECT_FALSE(IsAccepted({9, {{{2, 0}, {INT64_MAX, 0}}}}));
  RecordRequest many;
  for (int64_t main = 1; many.spans.size() < RecordRequest::kMaxSpans; ++main)
    many.spans.push_back({{main, 0}, {main, 0}});
  EXPECT_TRUE(IsAccepted(many));
  many.spans.push_back({{5000, 0}, {5000, 0}});
  EXPECT_FALSE(IsAccepted(many));
}

TEST(RecordMessages, AResponseComesBackUnlessARecordDoesNotFitItsRevision) {
  pintlepb::RecordResponse message;
  ToProto({{1, 2, 3, 4}, 5, true, {6, 7}, {CopyOfPair({.key = "k", .mod_revision = 6})}}, message);
  RecordResponse received;
  ASSERT_TRUE(FromProto(message, received));
  EXPECT_TRUE(received.records.at(0).id.tombstone);
  pintlepb::RecordResponse again;
  ToProto(received, again);
  EXPECT_EQ(again.SerializeAsString(), message.SerializeAsString());
  message.mutable_records(0)->set_main(5);
  EXPECT_FALSE(FromProto(message, received));
}

TEST(MissingRecords, IncludesOnlyTheRecordThatWasLost) {
  const kv::KeyValue pair{"key", "value", 2, 5, 3, kv::LeaseId(7)};
  const MissingRecords missing{
      .known = {{{5, 0}, "key", false, kv::EncodeKeyValue(pair).size(), 2, 3, kv::LeaseId(7)}}};
  EXPECT_TRUE(missing.Includes(CopyOfPair(pair)));
  std::vector others(6, pair);
  others[0].key = "kez";
  others[1].value = "longer";
  ++others[2].create_revision;
  ++others[3].mod_revision;
  ++others[4].version;
  others[5].lease = kv::LeaseId(8);
  for (const kv::KeyValue& other : others) EXPECT_FALSE(missing.Includes(CopyOfPair(other)));
}

TEST(ChainHistory, KnowsOnlyTheNewestEntriesSinceItsReset) {
  ChainHistory chain;
  chain.Reset(10, 10);
  for (uint64_t index = 11; index < 3 * ChainHistory::kMaxEntries; ++index) {
    chain.Add(index);
    const uint64_t oldest =
        std::max(index + 1, ChainHistory::kMaxEntries + 10) - ChainHistory::kMaxEntries;
    ASSERT_TRUE(chain.At(index) == index && chain.At(oldest) == oldest) << index;
    ASSERT_EQ(chain.At(index + 1) + chain.At(oldest - 1), 0U) << index;
  }
}

TEST(PeerHistory, DoesWithoutACommonHashOnlyIfWaitingBringsNone) {
  using Verdict = PeerHistory::Verdict;
  ChainHistory chain;
  chain.Reset(100, 7);
  PeerHistory history;
  const auto compare = [&](StorePosition peer, uint64_t round) {
    return history.Compare({.index = 100, .hash = 7}, chain, {.position = peer}, round);
  };
  EXPECT_EQ(compare({.index = 10, .hash = 1}, 1), Verdict::kUndecided);
  EXPECT_EQ(compare({.index = 20, .hash = 2}, 2), Verdict::kUndecided) << "it catches up";
  EXPECT_EQ(compare({.index = 20, .hash = 2}, 2), Verdict::kUndecided);
  EXPECT_EQ(compare({.index = 20, .hash = 2}, 3), Verdict::kUnverifiable);
  EXPECT_EQ(compare({.index = 21, .hash = 3}, 3), Verdict::kUnverifiable) << "the next segment";
  EXPECT_EQ(compare({.timeline = 1, .index = 21, .hash = 3}, 4), Verdict::kUndecided);
  EXPECT_EQ(compare({.index = 100, .hash = 8}, 5), Verdict::kDifferent);
  EXPECT_EQ(compare({.index = 21, .hash = 3}, 6), Verdict::kUndecided);
  EXPECT_EQ(compare({.index = 100, .hash = 7}, 7), Verdict::kEqual);
  EXPECT_EQ(compare({.index = 30}, 8), Verdict::kUnverifiable) << "a store without a chain";
}

bool ParsedTxnNeedsValues(const kv::TxnRequest& txn) {
  const auto needs = [](const kv::TxnOp& op) {
    if (const auto* put = std::get_if<kv::PutRequest>(&op)) return put->ignore_value;
    const auto* nested = std::get_if<std::shared_ptr<kv::TxnRequest>>(&op);
    return nested != nullptr && *nested != nullptr && ParsedTxnNeedsValues(**nested);
  };
  return std::ranges::count(txn.compares, kv::Compare::Target::kValue, &kv::Compare::target) > 0 ||
         std::ranges::any_of(txn.success, needs) || std::ranges::any_of(txn.failure, needs);
}

TEST(MayNeedValues, MissesNothingThatTheParserFinds) {
  etcdserverpb::TxnRequest update;
  update.add_compare()->set_target(etcdserverpb::Compare::MOD);
  update.mutable_compare(0)->set_mod_revision(3);
  update.add_success()->mutable_request_put()->set_lease(300);
  update.add_failure()->mutable_request_range()->set_key("\x10\x03");
  ASSERT_FALSE(MayNeedValues(RequestKind::kTxn, update.SerializeAsString()));
  std::mt19937 random(1);
  int needing = 0;
  for (int round = 0; round < 30'000; ++round) {
    std::string body = update.SerializeAsString();
    for (int i = 0; i <= round % 2; ++i)
      body[random() % body.size()] = static_cast<char>(random() % (round % 3 == 0 ? 256 : 48));
    const absl::StatusOr<kv::Command> command = DecodeCommand(RequestKind::kTxn, body);
    if (!command.ok() || !ParsedTxnNeedsValues(std::get<kv::TxnRequest>(*command))) continue;
    ++needing;
    ASSERT_TRUE(MayNeedValues(RequestKind::kTxn, body)) << absl::BytesToHexString(body);
  }
  EXPECT_GT(needing, 20);
}

}  // namespace
}  // namespace pintle::server::replica
