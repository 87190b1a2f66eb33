#include "server/replica/time/journal.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Time kJournalNow = absl::FromUnixSeconds(2'000'000'000);

// One member's store and journal.
class JournalCopy {
 public:
  explicit JournalCopy(size_t max_bytes) : max_bytes_(max_bytes) { Restart(); }

  void Restart() {
    store_ = *kv::Store::Open(backend_, {});
    journal_.emplace(*store_, max_bytes_);
  }
  JournalWriter& journal() { return *journal_; }
  void Put() { ASSERT_TRUE(store_->Apply(kv::PutRequest{.key = "k", .value = "v"}).result.ok()); }
  void EndEntry(uint64_t index, bool ends_batch) {
    store_->EndEntry(kv::Sequence(index), 1);
    if (!ends_batch) return;
    journal_->Flush();
    ASSERT_TRUE(store_->Write(kv::Sequence(index), 1).ok());
    store_->Publish();
  }
  JournalSlice Read(int64_t after, int64_t last) const {
    return *ReadJournal(backend_, after, last, kJournalNow);
  }
  std::map<std::string, std::string> State() const {
    std::map<std::string, std::string> state;
    EXPECT_TRUE(backend_
                    .Scan(kv::kFirstStateKey, "z",
                          [&](auto key, auto value) { return state.emplace(key, value).second; })
                    .ok());
    return state;
  }

 private:
  const size_t max_bytes_;
  kv::MemoryBackend backend_;
  std::unique_ptr<kv::Store> store_;
  std::optional<JournalWriter> journal_;
};

// Applies random entries to two copies, of which one has other batches and restarts.
class JournalModel {
 public:
  JournalModel(uint64_t seed, size_t max_bytes) : dice_(seed), a_(max_bytes), b_(max_bytes) {}

  void Run(uint64_t entries, bool compacts) {
    for (uint64_t index = 1; index <= entries; ++index) {
      const uint64_t kind = index < 20 ? 50 : dice_() % 100;
      if (index == 20 || kind < 25) {
        Stamp();
      } else if (kind < 30) {
        Change(index);
      } else if (kind == 30 && compacts && dice_() % 10 == 0) {
        dropped_through_ = revision_ - static_cast<int64_t>(dice_() % revision_) / 2;
        max_dropped_ = std::max(max_dropped_, dropped_through_);
        Both([&](JournalCopy& copy) { copy.journal().DropThrough(dropped_through_); });
      } else {
        Write();
      }
      a_.EndEntry(index, /*ends_batch=*/true);
      const bool ends_batch = index == entries || dice_() % 20 == 0;
      b_.EndEntry(index, ends_batch);
      if (ends_batch && dice_() % 20 == 0) b_.Restart();
    }
    EXPECT_EQ(a_.State(), b_.State());
  }

  // Returns how many of the revisions have no time.
  int64_t Check(int64_t after, int64_t last) const {
    const JournalSlice slice = b_.Read(after, last);
    int64_t late = 0;
    auto mark = slice.marks.begin();
    for (int64_t revision = after + 1; revision <= last; ++revision) {
      if (mark->revision < revision) ++mark;
      std::string author;
      for (const Authorship& each : slice.authors) {
        if (each.first_revision <= revision && revision <= each.last_revision) author = each.user;
      }
      late += mark->is_late ? 1 : 0;
      if (mark->is_late) continue;
      TimeMark expected = times_.at(revision);
      expected.revision = mark->revision;
      EXPECT_EQ(*mark, expected) << revision;
      EXPECT_EQ(author, authors_.at(revision)) << revision;
    }
    if (!slice.has_all_changes) return late;
    std::vector<StateChange> changes = changes_;
    std::erase_if(changes, [&](const StateChange& change) {
      return change.at.revision < after || change.at.revision > last;
    });
    EXPECT_EQ(slice.changes, changes);
    return late;
  }

  const JournalCopy& copy() const { return b_; }
  int64_t revision() const { return revision_; }
  int64_t max_dropped() const { return max_dropped_; }

 private:
  void Both(const std::function<void(JournalCopy&)>& step) {
    step(a_);
    step(b_);
  }

  void Stamp() {
    const absl::Duration step = absl::Milliseconds(dice_() % 3 == 0 ? dice_() % 100'000 : 5);
    at_.revision = revision_;
    at_.elapsed += step;
    at_.time += step + absl::Milliseconds(static_cast<int>(dice_() % 5) - 2);
    if (dice_() % 50 == 0) at_.time -= absl::Hours(dice_() % 1'000'000);
    if (dice_() % 50 == 0) at_.error = absl::Seconds(dice_() % 2);
    if (dice_() % 50 == 0 || at_.epoch_number == 0) {
      ++at_.epoch_number;
      at_.elapsed = {};
    }
    Both([&](JournalCopy& copy) { copy.journal().AddStamp(at_); });
  }

  void Change(uint64_t index) {
    at_.revision = revision_;
    const StateChange& change = changes_.emplace_back(
        StateChange{index, at_, absl::StrCat("u", dice_() % 5), std::string(dice_() % 200, 'x')});
    Both([&](JournalCopy& copy) {
      copy.journal().AddChange(revision_, index, change.key, change.value);
    });
  }

  void Write() {
    const std::string author = dice_() % 3 == 0 ? "" : absl::StrCat("system:node:", dice_() % 20);
    Both([&](JournalCopy& copy) {
      copy.Put();
      copy.journal().AddAuthor(revision_, author);
    });
    times_[++revision_] = at_;
    authors_[revision_] = author;
  }

  std::mt19937_64 dice_;
  JournalCopy a_;
  JournalCopy b_;
  int64_t revision_ = 1;
  int64_t dropped_through_ = 0;
  int64_t max_dropped_ = 0;
  TimeMark at_{.time = absl::FromUnixSeconds(1'800'000'000)};
  std::map<int64_t, TimeMark> times_;
  std::map<int64_t, std::string> authors_;
  std::vector<StateChange> changes_;
};

TEST(Journal, EqualsTheModelWhateverTheBatchesAndRestarts) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    JournalModel model(seed, JournalWriter::kMaxBytes);
    model.Run(3000, /*compacts=*/seed % 2 == 0);
    const int64_t first = std::max<int64_t>(model.max_dropped(), 20);
    for (int64_t after = first; after < model.revision(); after += 37) {
      const int64_t last = std::min(model.revision(), after + after % 90);
      EXPECT_EQ(model.Check(after, last), 0);
      EXPECT_TRUE(model.copy().Read(after, last).has_all_changes);
    }
    const int64_t late = model.Check(1, model.revision());
    EXPECT_TRUE(seed % 2 == 0 ? late >= 19 : late == 19) << late;
    EXPECT_FALSE(model.copy().Read(1, model.revision()).has_all_changes);
  }
}

TEST(Journal, ForgetsTheOldestAtItsLimit) {
  JournalModel model(1, 3 * JournalWriter::kChunkBytes);
  model.Run(5000, /*compacts=*/false);
  size_t bytes = 0;
  for (const auto& [key, value] : model.copy().State()) bytes += value.size();
  EXPECT_LT(bytes, 5 * JournalWriter::kChunkBytes);
  EXPECT_GT(model.Check(20, model.revision()), 1000);
  EXPECT_FALSE(model.copy().Read(20, model.revision()).has_all_changes);
  EXPECT_EQ(model.Check(model.revision() - 100, model.revision()), 0);
}

TEST(Journal, SaysThatAHugeChangeIsMissing) {
  JournalCopy copy(JournalWriter::kMaxBytes);
  copy.journal().AddStamp({.revision = 1, .time = kJournalNow, .epoch_number = 1});
  copy.journal().AddChange(1, 1, "rall", std::string(1 << 20, 'x'));
  copy.EndEntry(1, /*ends_batch=*/true);
  EXPECT_FALSE(copy.Read(1, 1).has_all_changes);
}

}  // namespace
}  // namespace pintle::server::replica
