#include "server/cli/salvage/source_rules.h"

#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

// A backup from the end of the first of the damaged member's two epochs.
struct SalvageSource {
  void AgeMember() {
    for (uint64_t id = 3; id < 3 + replica::EpochChain::kMaxEpochs; ++id)
      own.Begin({.id = id, .start = own.end});
  }
  std::string Decide() const {
    const absl::StatusOr<SharedPast> shared =
        DecideSharedPast(own, source, by_timelines, accepts_loss);
    if (!shared.ok()) return DecisionText(shared.status());
    return "through " + std::to_string(shared->revision) + "." +
           DecisionText(CheckSourceIsProven(*shared, has_common_record, accepts_loss));
  }
  replica::EpochChain own = ChainOfEpochs({1, 2});
  replica::EpochChain source = ChainOfEpochs({1});
  absl::StatusOr<SharedPast> by_timelines = SharedPast{99, true};
  bool has_common_record = true;
  bool accepts_loss = false;
};

TEST(DecideSharedPast, TrustsASourceOnlyAsFarAsItHasTheMembersHistory) {
  ExpectDecisions<SalvageSource>({
      {"a prefix", [](auto&) {}, "through 11."},
      {"an extension",
       [](auto& c) {
         c.source = ChainOfEpochs({1, 2, 3});
       },
       "through 21."},
      {"a fork",
       [](auto& c) {
         c.source = ChainOfEpochs({1, 9});
       },
       "through 11."},
      {"epochs outrank timelines",
       [](auto& c) { c.by_timelines = absl::AbortedError("unrelated"); }, "through 11."},
      {"no common epoch",
       [](auto& c) {
         c.source = ChainOfEpochs({8});
         c.accepts_loss = true;
       },
       "refused: it is of another cluster"},
      {"too many elections", [](auto& c) { c.AgeMember(); }, "refused: too many elections"},
      {"that is accepted",
       [](auto& c) {
         c.AgeMember();
         c.accepts_loss = true;
       },
       "through 99."},
      {"the source has no epochs", [](auto& c) { c.source = {}; }, "through 1."},
      {"the member has none", [](auto& c) { c.own = {}; }, "through 1."},
      {"neither has any", [](auto& c) { c.own = c.source = {}; }, "through 99."},
      {"their timelines differ",
       [](auto& c) {
         c.source = {};
         c.by_timelines = absl::AbortedError("unrelated");
       },
       "refused: unrelated"},
  });
}

TEST(CheckSourceIsProven, NeedsMoreThanMatchingIds) {
  const struct {
    bool is_certain, has_common_record, accepts_loss, is_used;
  } rows[] = {{false, false, false, false},
              {true, false, false, true},
              {false, true, false, true},
              {false, false, true, true}};
  for (const auto& row : rows)
    EXPECT_EQ(
        CheckSourceIsProven({1, row.is_certain}, row.has_common_record, row.accepts_loss).ok(),
        row.is_used)
        << &row - rows;
}

// The salvaged store ends at revision 21, and an archive at 31.
struct SalvagedHistory {
  std::string Decide() const {
    const SourceEnd* later = FindLaterWrites(ends, epochs, timeline, 21, doubtful_entries);
    return later == nullptr ? "" : later->name;
  }
  replica::EpochChain epochs = ChainOfEpochs({1, 2});
  replica::Timeline timeline{.id = 1};
  int64_t doubtful_entries = 0;
  SourceEnds ends = {{"archive", 31, {.timeline = timeline, .epochs = ChainOfEpochs({1, 2, 3})}}};
};

TEST(FindLaterWrites, NamesTheFurthestSourceThatContinuesTheStore) {
  ExpectDecisions<SalvagedHistory>({
      {"it continues the store", [](auto&) {}, "archive"},
      {"a backup reaches further",
       [](auto& c) {
         c.ends.push_back({"backup", 32, c.ends[0].origin});
       },
       "backup"},
      {"a backup ends earlier",
       [](auto& c) {
         c.ends.push_back({"backup", 30, c.ends[0].origin});
       },
       "archive"},
      {"it ends with the store", [](auto& c) { c.ends[0].revision = 21; }, ""},
      {"the WAL may have those writes", [](auto& c) { c.doubtful_entries = 10; }, ""},
      {"it forks earlier",
       [](auto& c) {
         c.ends[0].origin.epochs = ChainOfEpochs({1, 8, 9});
       },
       ""},
      {"another timeline", [](auto& c) { c.ends[0].origin.timeline.id = 2; }, ""},
      {"an unfinished restore",
       [](auto& c) {
         c.timeline = c.ends[0].origin.timeline = {.kind = replica::Timeline::Kind::kRestored};
       },
       ""},
      {"it is from before the epochs", [](auto& c) { c.ends[0].origin.epochs = {}; }, ""},
      {"the store is from before them", [](auto& c) { c.epochs = {}; }, "archive"},
  });
}

}  // namespace
}  // namespace pintle::server::cli
