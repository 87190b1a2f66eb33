// Compares chains with a model that keeps whole logs.
#include "server/replica/lineage/epoch_chain.h"

#include <algorithm>
#include <cstdint>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "proto/pintle/state.pb.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {
namespace {

using ChainKind = Relation::Kind;

// One log entry. `serial` is unique among all entries of all copies.
struct ModelEntry {
  uint64_t serial = 0;
  uint64_t epoch_number = 0;
  Position after{};
  bool is_write = false;
};

// Every entry since the founding, across restores, and the chain that a member would keep of them.
struct ModelCopy {
  std::vector<ModelEntry> log;
  EpochChain chain;
};

size_t SharedEntries(const ModelCopy& a, const ModelCopy& b) {
  size_t shared = 0;
  while (shared < std::min(a.log.size(), b.log.size()) &&
         a.log[shared].serial == b.log[shared].serial)
    ++shared;
  return shared;
}

int64_t WritesFrom(const ModelCopy& copy, size_t first) {
  return std::count_if(copy.log.begin() + static_cast<ptrdiff_t>(first), copy.log.end(),
                       [](const ModelEntry& entry) { return entry.is_write; });
}

// Copies of a few clusters. As in the product, only one process appends to an epoch, so a copy
// begins an epoch before it appends anything.
class CopyMaker {
 public:
  explicit CopyMaker(uint64_t seed) : random_(seed) {}

  std::vector<ModelCopy> Make() {
    std::vector<ModelCopy> copies;
    while (copies.size() < 12) {
      ModelCopy copy;
      if (!copies.empty() && Below(8) != 0) copy = copies[Below(copies.size())];
      if (!copy.log.empty() && Below(2) == 0) RollBack(copy);
      const size_t epochs = Below(6) == 0 ? Below(2 * EpochChain::kMaxEpochs) : Below(3);
      for (size_t i = 0; i < epochs || copy.log.empty(); ++i) AddEpoch(copy);
      copies.push_back(std::move(copy));
    }
    return copies;
  }

  size_t Below(size_t bound) { return random_() % bound; }

 private:
  void RollBack(ModelCopy& copy) {
    const size_t last = copy.log.size() - 1 - Below(std::min<size_t>(copy.log.size(), 20));
    const ModelEntry entry = copy.log[last];
    if (copy.chain.Find(entry.epoch_number) == nullptr) return;
    copy.log.resize(last + 1);
    copy.chain = copy.chain.Until(entry.epoch_number, entry.after);
  }

  void AddEpoch(ModelCopy& copy) {
    Position at = copy.log.empty() ? Position() : copy.log.back().after;
    const auto reason = static_cast<Epoch::Reason>(Below(2) == 0 ? 0 : Below(3));
    at.index = reason == Epoch::Reason::kRestore ? 2 : at.index + 1;
    if (reason != Epoch::Reason::kElection && Below(2) == 0)
      at.revision += static_cast<int64_t>(1 + Below(1000));
    const uint64_t number = copy.log.empty() ? 1 : copy.log.back().epoch_number + 1;
    copy.log.push_back({++serial_, number, at});
    copy.chain.Begin({.id = random_() | 1,
                      .reason = reason,
                      .term = Below(5),
                      .start = at,
                      .began = absl::FromUnixMillis(static_cast<int64_t>(Below(9000)) - 100)});
    for (size_t entries = Below(5); entries > 0; --entries) {
      const bool is_write = Below(3) != 0;
      at = {at.index + 1, at.revision + (is_write ? 1 : 0)};
      copy.log.push_back({++serial_, number, at, is_write});
    }
    copy.chain.end = at;
  }

  std::mt19937_64 random_;
  uint64_t serial_ = 0;
};

ChainKind TrueKind(const ModelCopy& a, const ModelCopy& b) {
  const size_t shared = SharedEntries(a, b);
  if (shared == a.log.size()) return shared == b.log.size() ? ChainKind::kSame : ChainKind::kPrefix;
  return shared == b.log.size() ? ChainKind::kExtension : ChainKind::kFork;
}

void CheckPair(const ModelCopy& a, const ModelCopy& b) {
  const Relation relation = Compare(a.chain, b.chain);
  const bool overlap = a.chain.epochs.front().number <= b.chain.epochs.back().number &&
                       b.chain.epochs.front().number <= a.chain.epochs.back().number;
  ASSERT_EQ(relation.kind, overlap ? TrueKind(a, b) : ChainKind::kUnknown);

  const size_t shared = SharedEntries(a, b);
  const ModelEntry last = shared == 0 ? ModelEntry() : a.log[shared - 1];
  const WriteCount count = WritesOnlyIn(a.chain, b.chain);
  if (a.chain.Find(last.epoch_number) == nullptr || b.chain.Find(last.epoch_number) == nullptr) {
    ASSERT_EQ(relation.common_epoch, 0U);
    ASSERT_EQ(relation.common.revision, 0);
    ASSERT_FALSE(count.is_exact);
    ASSERT_EQ(count.writes, 0);
    return;
  }
  ASSERT_EQ(relation.common_epoch, last.epoch_number);
  ASSERT_EQ(relation.common, last.after);
  ASSERT_EQ(WritesAfter(relation, a.chain), WritesFrom(a, shared));
  ASSERT_EQ(WritesAfter(relation, b.chain), WritesFrom(b, shared));
  ASSERT_TRUE(count.is_exact);
  ASSERT_EQ(count.writes, WritesFrom(a, shared));
}

constexpr uint64_t kChainSeeds = 300;

TEST(EpochChain, ComparesAsWholeLogsDo) {
  std::set<std::pair<ChainKind, bool>> seen;
  for (uint64_t seed = 1; seed <= kChainSeeds; ++seed) {
    SCOPED_TRACE(seed);
    const std::vector<ModelCopy> copies = CopyMaker(seed).Make();
    for (const ModelCopy& a : copies) {
      for (const ModelCopy& b : copies) {
        ASSERT_NO_FATAL_FAILURE(CheckPair(a, b));
        const Relation relation = Compare(a.chain, b.chain);
        seen.emplace(relation.kind, relation.common_epoch != 0);
      }
    }
  }
  EXPECT_EQ(seen.size(), 6U);  // every kind, and forks with and without a common epoch
}

TEST(EpochChain, TellsFromTheEndAloneWhetherACopyIsWithin) {
  for (uint64_t seed = 1; seed <= kChainSeeds; ++seed) {
    SCOPED_TRACE(seed);
    const std::vector<ModelCopy> copies = CopyMaker(seed).Make();
    for (const ModelCopy& a : copies) {
      const Epoch& last = a.chain.epochs.back();
      for (const ModelCopy& b : copies) {
        ASSERT_EQ(Compare(last.number, last.id, a.chain.end, b.chain).is_within(),
                  SharedEntries(a, b) == a.log.size() && b.chain.Find(last.number) != nullptr);
      }
    }
  }
}

void CheckUntilRevision(const ModelCopy& copy, int64_t revision) {
  const EpochChain cut = copy.chain.UntilRevision(revision);
  const auto first = std::ranges::find_if(copy.log, [&](const ModelEntry& entry) {
    return entry.after.revision >= revision && copy.chain.Find(entry.epoch_number) != nullptr;
  });
  if (first == copy.log.end()) {
    ASSERT_EQ(cut, copy.chain);
    return;
  }
  // Otherwise the revision was skipped, or is older than the chain.
  ASSERT_EQ(!cut.empty(), first->after.revision == revision);
  if (cut.empty()) return;
  ASSERT_EQ(cut.epochs.back().number, first->epoch_number);
  ASSERT_EQ(cut.end.revision, revision);
  ASSERT_LE(cut.end.index, first->after.index);
  ASSERT_TRUE(Compare(cut, copy.chain).is_within());
  EpochChain decoded;
  ASSERT_TRUE(DecodeEpochChain(EncodeEpochChain(cut), decoded));
  ASSERT_EQ(decoded, cut);
}

TEST(EpochChain, IsCutAtTheEntryThatWroteARevision) {
  for (uint64_t seed = 1; seed <= kChainSeeds; ++seed) {
    SCOPED_TRACE(seed);
    CopyMaker maker(seed);
    for (const ModelCopy& copy : maker.Make()) {
      const int64_t revision = copy.log[maker.Below(copy.log.size())].after.revision;
      for (const int64_t near : {revision - 1, revision, revision + 1})
        ASSERT_NO_FATAL_FAILURE(CheckUntilRevision(copy, near));
      EXPECT_TRUE(copy.chain.Until(copy.chain.epochs.front().number - 1, {}).empty());
      EXPECT_TRUE(copy.chain.Until(copy.chain.epochs.back().number + 1, {}).empty());
    }
  }
}

TEST(EpochChain, IsBoundedAndSurvivesItsCodec) {
  for (uint64_t seed = 1; seed <= kChainSeeds; ++seed) {
    SCOPED_TRACE(seed);
    for (const ModelCopy& copy : CopyMaker(seed).Make()) {
      ASSERT_LE(copy.chain.epochs.size(), EpochChain::kMaxEpochs);
      EpochChain decoded;
      ASSERT_TRUE(DecodeEpochChain(EncodeEpochChain(copy.chain), decoded));
      ASSERT_EQ(decoded, copy.chain);
    }
  }
}

TEST(EpochChain, KnowsNothingOfACopyWithoutAChain) {
  const EpochChain chain = CopyMaker(1).Make().front().chain;
  for (const Relation& relation : {Compare(EpochChain(), {}), Compare(chain, {}),
                                   Compare({}, chain), Compare(0, 0, chain.end, chain)}) {
    EXPECT_EQ(relation.kind, ChainKind::kUnknown);
    EXPECT_FALSE(relation.is_one_history());
    EXPECT_FALSE(relation.is_within());
  }
}

TEST(EpochChain, RejectsMessagesThatBreakItsInvariants) {
  using Message = pintlepb::EpochChain;
  EpochChain chain;
  chain.Begin({.id = 7, .start = {1, 5}});
  chain.Begin({.id = 8, .start = {2, 5}});
  const std::vector<void (*)(Message&)> edits = {
      [](Message& message) { message.set_first_number(0); },
      [](Message& message) { message.set_first_number(UINT64_MAX); },
      [](Message& message) { message.set_index(1); },
      [](Message& message) { message.set_revision(4); },
      [](Message& message) { message.set_revision(INT64_MAX); },
      [](Message& message) { message.mutable_epochs(1)->set_id(0); },
      [](Message& message) { message.mutable_epochs(1)->set_reason(3); },
      [](Message& message) { message.mutable_epochs(1)->set_parent_revision(4); },
      [](Message& message) { message.mutable_epochs(0)->set_parent_revision(-1); },
      [](Message& message) { message.mutable_epochs(0)->set_skipped_revisions(UINT64_MAX); },
      [](Message& message) {
        const Message::Epoch last = message.epochs(1);
        for (size_t i = 1; i < EpochChain::kMaxEpochs; ++i) *message.add_epochs() = last;
      }};
  for (size_t i = 0; i < edits.size(); ++i) {
    Message message;
    ToProto(chain, message);
    EpochChain decoded;
    ASSERT_TRUE(FromProto(message, decoded));
    edits[i](message);
    EXPECT_FALSE(FromProto(message, decoded)) << "edit " << i;
  }
}

}  // namespace
}  // namespace pintle::server::replica
