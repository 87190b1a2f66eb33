// Which requests are rejected for their cost, and that the cheaper ways give the same results.
#include "kv/mvcc/request_cost.h"

#include <gmock/gmock.h>

#include <random>
#include <string>

#include "absl/strings/str_cat.h"
#include "kv/apply_cost.h"
#include "kv/errors.h"
#include "kv/index/key_index.h"
#include "tests/unit/kv/model_store.h"
#include "tests/unit/kv/store_fixture.h"

namespace pintle::kv::testing {
namespace {

class RequestCostTest : public StoreTest {
 protected:
  // A request then gets 32 MiB, which is enough to delete about 60,000 short keys.
  RequestCostTest() { options_ = {.compaction_slice = 10'000, .memory_limit_bytes = 32 << 20}; }

  static std::string KeyOf(int number) { return absl::StrCat("k", 1'000'000 + number); }
  static KeyRange Keys(int first, int count) { return {KeyOf(first), KeyOf(first + count)}; }
  static TxnRequest Repeated(const TxnOp& op, int times) {
    TxnRequest txn;
    txn.success.assign(times, op);
    return txn;
  }

  void Fill(int first, int count, const PutRequest& like = {}) {
    TxnRequest txn;
    for (int i = first; i < first + count; ++i) {
      PutRequest put = like;
      put.key = absl::StrCat(KeyOf(i), std::string(like.key));
      txn.success.emplace_back(std::move(put));
    }
    ASSERT_TRUE(Do(txn).result.ok());
  }
  absl::Status Check(const Command& command) { return store_->view()->CheckCost(command).status(); }
  bool IsTooLargeToDelete(const Command& command) {
    return ::testing::Value(std::string(Check(command).message()),
                            ::testing::HasSubstr("delete at most"));
  }
};

TEST_F(RequestCostTest, RejectsALargeDeletionWhereverItIs) {
  Fill(0, 70'000);
  EXPECT_TRUE(IsTooLargeToDelete(DeleteOf(All())));
  EXPECT_TRUE(IsTooLargeToDelete(TxnRequest{.failure = {Nested({.success = {DeleteOf(All())}})}}));
  const TxnOp first = DeleteOf(Keys(0, 35'000)), second = DeleteOf(Keys(35'000, 35'000));
  EXPECT_TRUE(IsTooLargeToDelete(TxnRequest{.success = {first, second}}));
  EXPECT_TRUE(Check(TxnRequest{.success = {first}, .failure = {second}}).ok());
  EXPECT_TRUE(Check(DeleteOf(Keys(0, 55'000))).ok());
  EXPECT_TRUE(IsTooLargeToDelete(DeleteOf(Keys(0, 55'000), /*prev_kv=*/true)));

  const std::string message(Check(DeleteOf(All())).message());
  const int fitting = std::stoi(message.substr(message.find("at most ") + 8));
  EXPECT_GT(fitting, 20'000);
  EXPECT_TRUE(Check(DeleteOf(Keys(0, fitting))).ok());
  // Another member may have proposed it.
  EXPECT_EQ(Delete(All()), "deleted@3 70000");
}

TEST_F(RequestCostTest, CountsNoResponseForAMemberThatOnlyApplies) {
  Fill(0, 70'000);
  Fill(0, 1, {.value = std::string(1'000'000, 'v')});
  const auto fits = [&](const Command& command, int64_t limit = 32 << 20) {
    return CheckApplyCost(*store_->view(), command, limit).ok();
  };
  EXPECT_FALSE(fits(DeleteOf(All())));
  EXPECT_TRUE(fits(DeleteOf(All()), 1 << 30));
  EXPECT_TRUE(fits(DeleteOf(Keys(0, 55'000), /*prev_kv=*/true)));
  EXPECT_TRUE(fits(Repeated(RangeOf({KeyOf(0), ""}), 20)));
  EXPECT_TRUE(fits(Repeated(PutRequest{.key = KeyOf(0), .prev_kv = true}, 20)));
  EXPECT_FALSE(fits(Repeated(PutRequest{.key = KeyOf(0), .ignore_value = true}, 20)));
  EXPECT_FALSE(fits(PutRequest{.key = KeyOf(0), .value = std::string(9 << 20, 'v')}));
}

TEST_F(RequestCostTest, FindsLongKeysAndLargeValuesBehindSmallOnes) {
  Fill(0, 1000);
  Fill(1000, 120, {.key = std::string(100'000, 'k')});
  Fill(2000, 20, {.value = std::string(1'000'000, 'v')});
  EXPECT_TRUE(Check(DeleteOf(Keys(0, 1050))).ok());
  EXPECT_TRUE(IsTooLargeToDelete(DeleteOf(Keys(0, 2000))));
  EXPECT_TRUE(Check(DeleteOf(Keys(2000, 20))).ok());
  EXPECT_TRUE(IsTooLargeToDelete(DeleteOf(Keys(2000, 20), /*prev_kv=*/true)));
}

TEST_F(RequestCostTest, CountsTheValuesThatATransactionKeepsOrReturns) {
  Fill(0, 1, {.value = std::string(1'000'000, 'v')});
  for (const TxnOp& op :
       {TxnOp(PutRequest{.key = KeyOf(0), .ignore_value = true}),
        TxnOp(PutRequest{.key = KeyOf(0), .prev_kv = true}), TxnOp(RangeOf({KeyOf(0), ""}))}) {
    EXPECT_TRUE(Check(Repeated(op, 10)).ok());
    EXPECT_EQ(Check(Repeated(op, 20)), ErrTxnTooLarge());
  }
  EXPECT_TRUE(Check(Repeated(RangeRequest{.range = All(), .keys_only = true}, 128)).ok());
  EXPECT_TRUE(store_->view()->ReadOnlyTxn(Repeated(RangeOf(All()), 10)).ok());
  EXPECT_EQ(store_->view()->ReadOnlyTxn(Repeated(RangeOf(All()), 20)).status(),
            ErrResponseTooLarge());

  Delete(All());
  EXPECT_TRUE(Check(Repeated(RangeOf(All()), 20)).ok());
  EXPECT_EQ(Check(Repeated(RangeOf(All(), /*revision=*/2), 20)), ErrTxnTooLarge());
}

TEST_F(RequestCostTest, CountsWhatARangeReturnsOfItsTransactionsPuts) {
  const auto after_large_put = [](const KeyRange& range, int times) {
    TxnRequest txn = Repeated(RangeOf(range), times);
    txn.success.insert(
        txn.success.begin(),
        {PutOf("a", ""), Nested({.success = {PutOf("b", std::string(1'000'000, 'v'))}}),
         PutOf("c", "")});
    return txn;
  };
  for (const KeyRange& range : {KeyRange{"b", ""}, KeyRange{"b", "c"}, All()}) {
    EXPECT_TRUE(Check(after_large_put(range, 10)).ok());
    EXPECT_EQ(Check(after_large_put(range, 20)), ErrTxnTooLarge());
  }
  for (const KeyRange& range : {KeyRange{"a", "b"}, KeyRange{"c", ""}, KeyRange{"c", "a"}})
    EXPECT_TRUE(Check(after_large_put(range, 100)).ok());

  TxnRequest txn;
  for (int i = 0; i < 1000; ++i) txn.success.emplace_back(PutOf(KeyOf(i), ""));
  txn.success.insert(txn.success.end(), 1000, RangeRequest{.range = All(), .keys_only = true});
  EXPECT_EQ(Check(txn), ErrTxnTooLarge());
}

TEST_F(RequestCostTest, FindsLongKeysAfterManyOtherRanges) {
  Fill(0, 10'001);
  Fill(10'001, 120, {.key = std::string(100'000, 'k')});
  TxnRequest txn = Repeated(RangeRequest{.range = Keys(0, 10'000),
                                         .limit = 1,
                                         .sort_order = SortOrder::kDescend,
                                         .sort_target = SortTarget::kMod},
                            101);
  txn.success.emplace_back(DeleteOf(Keys(10'000, 200)));
  EXPECT_TRUE(IsTooLargeToDelete(txn));
}

TEST_F(RequestCostTest, CountsTheOperationsOfAllBranches) {
  TxnRequest tree;
  for (int depth = 1; depth <= 13; ++depth) {
    EXPECT_TRUE(Check(tree).ok());
    const TxnOp half = Nested(tree);
    tree = {.success = {half}, .failure = {half}};
  }
  EXPECT_EQ(Check(tree), ErrTxnTooLarge());
  EXPECT_GT(store_->view()->CheckCost(Repeated(RangeOf({"a", ""}), 1000)).value(), 500'000);
}

TEST_F(RequestCostTest, APlanCountsOnlyItsOwnKeys) {
  Fill(0, 10'000);
  const RangeRequest keys{.range = Keys(0, 300), .keys_only = true};
  EXPECT_LT(store_->view()->CheckCost(Repeated(keys, 1)).value(), 300 * 200);
}

TEST_F(RequestCostTest, LimitsTheKeysThatATransactionVisits) {
  Fill(0, 10'000);
  TxnRequest txn;
  txn.compares.assign(500, {.result = Compare::Result::kGreater, .range = All()});
  EXPECT_TRUE(Check(txn).ok());
  for (Compare& compare : txn.compares) compare.target = Compare::Target::kValue;
  EXPECT_EQ(Check(txn), ErrTxnReadsTooMuch());
  EXPECT_EQ(store_->view()->ReadOnlyTxn(txn).status(), ErrTxnReadsTooMuch());

  RangeRequest last{.range = All(), .limit = 1, .sort_order = SortOrder::kDescend};
  EXPECT_TRUE(Check(Repeated(last, 1000)).ok());
  last.sort_target = SortTarget::kMod;
  EXPECT_TRUE(Check(Repeated(last, 100)).ok());
  EXPECT_EQ(Check(Repeated(last, 1000)), ErrTxnReadsTooMuch());
}

TEST_F(RequestCostTest, ALeaseTakesNoMoreKeysThanItsExpiryCanDelete) {
  for (const int64_t id : {INT64_MAX - 1, INT64_MAX}) Do(LeaseGrantRequest{LeaseId(id), 10});
  Fill(0, 35'000, {.lease = LeaseId(INT64_MAX)});
  EXPECT_EQ(Check(PutOf("new key", "", INT64_MAX)), ErrLeaseFull());
  EXPECT_EQ(Check(Repeated(PutOf("new key", "", INT64_MAX), 1)), ErrLeaseFull());
  EXPECT_TRUE(Check(PutOf(KeyOf(7), "update", INT64_MAX)).ok());
  EXPECT_TRUE(Check(PutOf("new key", "", INT64_MAX - 1)).ok());
  const LeaseRevokeRequest revoke{LeaseId(INT64_MAX)};
  EXPECT_TRUE(Check(revoke).ok());
  Fill(35'000, 35'000, {.lease = LeaseId(INT64_MAX)});
  EXPECT_THAT(std::string(Check(revoke).message()), ::testing::HasSubstr("delete its keys"));
}

TEST_F(RequestCostTest, ADescendingRangeStopsAtItsLimit) {
  Fill(0, 10'000);
  ReadPlanPtr unread;
  const RangeRequest last{.range = Keys(0, 9000), .limit = 1, .sort_order = SortOrder::kDescend};
  EXPECT_EQ(Text(store_->view()->Plan(last, {.steps = 2}, unread)),
            "range@2[k1008999 c2 m2 v1] more of 9000");
}

TEST_F(RequestCostTest, LargeDeletionsAgreeWithTheModel) {
  ModelStore model;
  std::mt19937 random(1);
  const auto on_both = [&](const Command& command) {
    const ApplyResult expected = model.Apply(command), actual = Do(command);
    ASSERT_TRUE(Text(actual.result) == Text(expected.result));
    ASSERT_TRUE(Text(actual.events) == Text(expected.events));
    if (actual.events.empty()) return;
    ASSERT_TRUE(Events(All(), actual.events[0].revision.main) == Text(expected.events));
  };
  for (const int count : {256, 257, 512, 7000}) {
    on_both(LeaseGrantRequest{LeaseId(1), 10});
    TxnRequest puts;
    for (int i = 0; i < 2 * count; ++i)
      puts.success.emplace_back(PutOf(KeyOf(i), "v", random() % 4 == 0 ? 0 : 1));
    on_both(puts);
    on_both(TxnRequest{.success = {DeleteOf(Keys(count / 2, count), /*prev_kv=*/true),
                                   PutOf("a", "after them"), RangeOf(All())}});
    on_both(LeaseRevokeRequest{LeaseId(1)});
    on_both(DeleteOf(All()));
  }
}

TEST(StoreSize, LeavesASmallMemberWhatItNeedsWhenIdle) {
  constexpr int64_t kMiB = 1 << 20;
  const auto max_write = [](int64_t limit) {
    return StoreSize{.index_bytes = 50 * kMiB, .memory_limit_bytes = limit}.max_write_bytes();
  };
  EXPECT_EQ(max_write(256 * kMiB), 78 * kMiB);
  EXPECT_EQ(max_write(768 * kMiB), 462 * kMiB);
}

TEST(KeyIndexBytes, ReturnToZeroWhenAllIsDeletedAndCompacted) {
  Reclaimer reclaimer;
  KeyIndex index(reclaimer);
  std::mt19937 random(1);
  int64_t revision = 1;
  const auto add = [&](size_t length, int64_t version) {
    const std::string key(length, 'k');
    index.Add(key, index.Find(key), {.revision = {++revision, 0}, .version = version});
  };
  const auto compact = [&](int64_t through) {
    index.Compact(through, "", INT32_MAX, [](std::string_view, const DeadRecord&) {});
  };
  for (int i = 0; i < 3000; ++i) {
    add(1 + random() % 100, random() % 4);
    if (i % 500 == 499) compact(revision - 200);
  }
  for (size_t length = 1; length <= 100; ++length) add(length, 0);
  EXPECT_GT(index.bytes(), 100 * 100);
  compact(revision + 1);
  EXPECT_EQ(index.bytes(), 0);
}

}  // namespace
}  // namespace pintle::kv::testing
