// Plans: what is read, when and by whom, and that the result is the model's.
#include "kv/read_plan.h"

#include <gmock/gmock.h>

#include <atomic>
#include <random>
#include <thread>

#include "base/old_glibc.h"
#include "kv/mvcc/read_planner.h"
#include "kv/record/record.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/kv/model_store.h"
#include "tests/unit/kv/store_fixture.h"

namespace pintle::kv::testing {
namespace {

class ReadCountingBackend : public MemoryBackend {
 public:
  absl::StatusOr<std::string> Get(std::string_view key) const override {
    ++reads;
    if (broken) return absl::DataLossError("bad block");
    return MemoryBackend::Get(key);
  }

  mutable std::atomic<int> reads = 0;
  bool broken = false;
};

class ReadPlanTest : public StoreTest {
 protected:
  struct Written {
    CommandResult result;
    ReadPlanPtr plan;
    std::string expected;
  };

  ReadPlanTest() : disk_(new ReadCountingBackend) {
    backend_.reset(disk_);
    options_ = {.value_cache_bytes = 0, .compaction_slice = 50};
  }

  static std::string KeyOf(size_t number) { return std::to_string(10000 + number); }

  Written Write(const Command& command, bool responds = true) {
    Written written{.expected = Text(model_.Apply(command).result)};
    std::vector<Event> events;
    written.result = store_
                         ->ApplyInBatch(auth::Caller::Cluster(), command, events,
                                        responds ? &written.plan : nullptr)
                         .value();
    EXPECT_TRUE(store_->Write(++sequence_, 1).ok());
    store_->Publish();
    return written;
  }

  void Fill(size_t keys, size_t value_bytes = 0) {
    TxnRequest txn;
    for (size_t i = 0; i < keys; ++i)
      txn.success.push_back(PutOf(KeyOf(i), std::string(value_bytes, 'v') + KeyOf(i * 7 % 5)));
    Write(txn);
    disk_->reads = 0;
  }

  static RangeRequest RandomRange(std::mt19937& random, int64_t oldest, int64_t newest) {
    const auto below = [&](int64_t bound) { return static_cast<int64_t>(random()) % bound; };
    const auto revision = [&](int one_in) {
      return below(one_in) == 0 ? oldest + below(newest - oldest + 1) : 0;
    };
    const std::string ends[] = {"", KeyOf(120), std::string(1, '\0')};
    const bool sorted = below(2) == 0;
    return {.range = {KeyOf(random() % 150), ends[below(3)]},
            .limit = below(5),
            .revision = revision(2),
            .sort_order = static_cast<SortOrder>(sorted ? below(3) : 0),
            .sort_target = static_cast<SortTarget>(sorted ? below(5) : 0),
            .keys_only = below(3) == 0,
            .count_only = below(8) == 0,
            .min_mod_revision = revision(8),
            .max_mod_revision = revision(8),
            .min_create_revision = revision(8),
            .max_create_revision = revision(8)};
  }

  TxnRequest RandomWrite(std::mt19937& random) const {
    const auto range = [&] {
      return RandomRange(random, std::max<int64_t>(1, model_.compact_revision), model_.revision);
    };
    const size_t key = random() % 150;
    const PutRequest put{.key = KeyOf(key), .value = KeyOf(random() % 9), .prev_kv = key % 2 == 0};
    return {.success = {range(), Nested({.success = {put, range()}}),
                        DeleteOf({KeyOf(key + 1), KeyOf(key + 1 + random() % 3)}, key % 3 != 0),
                        range()}};
  }

  void ExpectAsModel(const RangeRequest& request) const {
    ReadPlanPtr plan;
    RangeResult result = store_->view()->Plan(request, {.work_bytes = 0}, plan).value();
    ASSERT_TRUE(plan == nullptr || plan->Read(&result).ok());
    size_t bytes = 0;
    for (const EncodedKeyValue& pair : result.kvs) bytes += pair->size();
    EXPECT_LE(bytes, plan == nullptr ? 0 : plan->memory_bytes());
    EXPECT_EQ(Text(result), Text(model_.Range(request)));
  }

  static void ExpectAsModel(Written& written) {
    ASSERT_TRUE(written.plan == nullptr || written.plan->ReadInto(written.result).ok());
    EXPECT_EQ(Text(written.result), written.expected);
  }

  ReadCountingBackend* const disk_;
  ModelStore model_;
};

TEST_F(ReadPlanTest, ReadsOnlyWhatItReturnsAndOnlyWhenAsked) {
  Fill(200);
  for (const SortTarget target :
       {SortTarget::kKey, SortTarget::kVersion, SortTarget::kCreate, SortTarget::kMod}) {
    Reopen();
    disk_->reads = 0;
    const RangeRequest request{.range = All(),
                               .limit = 3,
                               .sort_order = SortOrder::kDescend,
                               .sort_target = target,
                               .min_create_revision = 1};
    ReadPlanPtr plan;
    RangeResult result = store_->view()->Plan(request, {.work_bytes = 0}, plan).value();
    EXPECT_EQ(disk_->reads, 0);
    ASSERT_TRUE(plan->Read(&result).ok());
    EXPECT_EQ(disk_->reads, 3);
  }
}

TEST_F(ReadPlanTest, GivesUpOnLongWalksAndCompares) {
  Fill(200);
  ReadPlanPtr plan;
  const auto view = store_->view();
  EXPECT_TRUE(absl::IsCancelled(view->Plan(RangeOf(All()), {.steps = 99}, plan).status()));
  for (const auto target : {Compare::Target::kValue, Compare::Target::kMod}) {
    const TxnRequest txn{.compares = {{.target = target, .range = All()}}};
    EXPECT_TRUE(absl::IsCancelled(view->Plan(txn, {.steps = 99}, plan).status()));
  }
  EXPECT_EQ(disk_->reads, 0);
}

TEST_F(ReadPlanTest, SortsValuesThatDoNotFitItsMemory) {
  Fill(14, RangeSelection::kSortBytes / 3);
  RangeRequest request{.range = All(), .sort_target = SortTarget::kValue, .keys_only = true};
  for (const SortOrder order : {SortOrder::kAscend, SortOrder::kDescend}) {
    request.sort_order = order;
    ExpectAsModel(request);
    request.limit = 4;
  }
  ReadPlanPtr plan;
  ASSERT_TRUE(store_->view()->Plan(request, {.work_bytes = 0}, plan).ok());
  EXPECT_LT(plan->memory_bytes(), RangeSelection::kSortBytes + 1000);
}

TEST_F(ReadPlanTest, APageCostsAPageWhenEveryKeyHasChangedSince) {
  Fill(1000);
  Write(DeleteOf(From(KeyOf(500))));
  Fill(700);
  Reopen();
  for (size_t first = 0; first < 1000; first += 10) {
    ReadPlanPtr plan;
    const RangeRequest page{.range = From(KeyOf(first)), .limit = 10, .revision = 2};
    const auto result = store_->view()->Plan(page, {.steps = first == 0 ? 2000 : 30}, plan);
    ASSERT_TRUE(result.ok()) << first;
    EXPECT_EQ(result->count, static_cast<int64_t>(1000 - first));
  }
}

TEST_F(ReadPlanTest, AWriteAppliesWhenItsResponseIsUnreadable) {
  const PutRequest put{.key = KeyOf(0), .prev_kv = true};
  const TxnRequest txn{.success = {RangeOf({KeyOf(1)}), PutOf("x", "")}};
  for (const Command& command : std::vector<Command>{put, txn, DeleteOf(All(), true)}) {
    for (const bool responds : {false, true}) {
      Fill(3);
      disk_->broken = true;
      Written written = Write(command, responds);
      EXPECT_EQ(disk_->reads, 0);
      EXPECT_EQ(store_->view()->revision(), model_.revision);
      if (!responds) continue;
      EXPECT_EQ(written.plan->ReadInto(written.result),
                ErrAppliedButUnreadable(model_.revision, absl::DataLossError("bad block")));
    }
  }
}

TEST_F(ReadPlanTest, AWaitingWriteHoldsAFewBytesPerKey) {
  constexpr size_t kKeys = 10'000;
  Fill(kKeys);
  Written written = Write(TxnRequest{.success = {PutOf("x", ""), RangeOf(All())}});
  ASSERT_NE(written.plan, nullptr);
  const auto used = [] { return base::HeapUse().used; };
  const size_t with_plan = used();
  written.plan = nullptr;
  EXPECT_LT(with_plan, used() + 12 * kKeys);
}

TEST_F(ReadPlanTest, ACompactionOvertakesAReadButNotAWrite) {
  Fill(20);
  ReadPlanPtr plan;
  RangeResult result = store_->view()->Plan(RangeOf(All()), {.work_bytes = 0}, plan).value();
  Written written = Write(DeleteOf(All(), true));
  ASSERT_TRUE(store_->ReloadIndex({}).ok());
  Compact(model_.revision);
  CompactAll();
  EXPECT_EQ(plan->Read(&result), ErrCompacted());
  store_.reset();
  ExpectAsModel(written);
}

TEST_F(ReadPlanTest, RandomPlansOnSeveralThreadsMatchTheModel) {
  std::mt19937 random(1);
  for (int round = 0; round < base::Rounds(24); ++round) {
    options_.value_cache_bytes = round % 2 == 0 ? 0 : 1 << 20;
    Reopen();
    Fill(150 - random() % 50);
    std::vector<Written> writes(12);
    for (Written& written : writes) written = Write(RandomWrite(random));
    Write(CompactRequest{model_.revision - 4});
    std::vector<std::jthread> threads;
    for (size_t thread = 0; thread < 3; ++thread) {
      threads.emplace_back([&, thread, seed = random()] {
        std::mt19937 own(seed);
        for (size_t i = thread; i < writes.size(); i += 3) {
          ExpectAsModel(writes[i]);
          for (int read = 0; read < 10; ++read)
            ExpectAsModel(RandomRange(own, model_.compact_revision, model_.revision));
        }
      });
    }
    CompactAll();
  }
}

TEST_F(ReadPlanTest, ATransactionDoesNotKeepTheCandidatesOfManySorts) {
  Fill(1000);
  const RangeRequest sort{.range = All(),
                          .limit = 2,
                          .sort_order = SortOrder::kDescend,
                          .sort_target = SortTarget::kValue};
  TxnRequest txn;
  txn.success.assign(ReadPlanner::kMaxCandidates / 1000 + 3, sort);
  ReadPlanPtr plan;
  TxnResult result = store_->view()->Plan(txn, {.work_bytes = 0}, plan).value();
  EXPECT_GT(disk_->reads, 0);
  ASSERT_TRUE(plan->Read(&result).ok());
  EXPECT_EQ(Text(std::get<RangeResult>(result.responses.back())), Text(model_.Range(sort)));
}

TEST_F(ReadPlanTest, SortsWithoutALimitAreNeverReadAheadOfThePlan) {
  Fill(1000);
  TxnRequest txn;
  txn.success.assign(ReadPlanner::kMaxCandidates / 1000 + 3,
                     RangeRequest{.range = All(), .sort_target = SortTarget::kValue});
  ReadPlanPtr plan;
  ASSERT_TRUE(store_->view()->Plan(txn, {.work_bytes = 0}, plan).ok());
  EXPECT_EQ(disk_->reads, 0);
}

}  // namespace
}  // namespace pintle::kv::testing
