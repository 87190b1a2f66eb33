#include "server/undo/apply/key_undo.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/server/undo/undo_fixture.h"

namespace pintle::server::undo {
namespace {

using KeyUndoTest = UndoTest;

TEST(KeyParts, HaveEveryKeyOnceAndAboutTheWantedSize) {
  const Target prefix = Target::OfKey("/app/", /*is_prefix=*/true);
  KeyParts parts(prefix, 1000);
  for (int i = 0; i < 10'000; ++i) parts.Add(StrCat("/app/", i));
  int all = 0;
  for (const Target& part : parts.Parts()) {
    int size = 0;
    for (int i = 0; i < 10'000; ++i) size += part.Matches(StrCat("/app/", i)) ? 1 : 0;
    EXPECT_LT(size, 1500);
    EXPECT_FALSE(part.Matches("/apq"));
    all += size;
  }
  EXPECT_EQ(all, 10'000);
}

TEST_F(KeyUndoTest, KeyThatIsWrittenAfterThePlanIsLeftAlone) {
  for (const char* key : {"/app/a", "/app/b"}) cluster_.store.Put(key, "old");
  cluster_.DeleteKeys("/app/");
  FakePast past(cluster_.store, "archive", cluster_.revision());
  const UndoRequest request{.selection = {.targets = {Target::OfKey("/app/", /*is_prefix=*/true)}}};
  KeyPlan plan;
  ASSERT_TRUE(PlanKeys(past, request, cluster_.store, plan).ok());
  cluster_.store.Put("/app/a", "theirs");
  EXPECT_TRUE(absl::IsAborted(WriteKeys(plan, /*deletes=*/false, cluster_.store, cluster_)));
  EXPECT_FALSE(plan.RowAt(0).is_reversed());
  EXPECT_TRUE(plan.RowAt(1).is_reversed());
  EXPECT_EQ(cluster_.store.values().at("/app/a").value + cluster_.store.values().at("/app/b").value,
            "theirsold");
}

TEST_F(KeyUndoTest, KeyReturnsOnlyWithItsLease) {
  cluster_.store.Put("/app/lock", "held", kv::LeaseId(-7));
  cluster_.DeleteKeys("/app/");
  EXPECT_THAT(Fails("--prefix=/app/"), HasSubstr("its lease has ended"));
  cluster_.store.leases.insert(kv::LeaseId(-7));
  Succeeds("--prefix=/app/");
  EXPECT_EQ(cluster_.store.values().at("/app/lock").lease.value(), -7);
}

TEST_F(KeyUndoTest, PatternNeedsToMatchInOnlyOnePart) {
  for (int i = 10; i < 50; ++i) cluster_.store.Put(StrCat("/app/", i), "old");
  cluster_.DeleteKeys("/app/");
  EXPECT_THAT(Fails("--prefix=/app/ --part=3 --only=/app/5"), HasSubstr("matches nothing"));
  Succeeds("--prefix=/app/ --part=3 --only=/app/4 --exclude=/app/41");
  EXPECT_EQ(cluster_.store.values().size(), 9 + 2);  // and the namespaces
}

TEST_F(KeyUndoTest, DeletionsBeforeAPauseAreOnlyAdvised) {
  for (const char* key : {"/app/a", "/app/b", "/app/c"}) cluster_.store.Put(key, "old");
  cluster_.DeleteKeys("/app/a");
  cluster_.store.now += absl::Seconds(3);
  cluster_.DeleteKeys("/app/b");
  cluster_.DeleteKeys("/app/c");
  EXPECT_THAT(Succeeds("--prefix=/app/"),
              ContainsRegex("create /app/b.*/app/a had been deleted before.*Not all"));
}

TEST(ReplayedChanges, ReadsBackwardMoreRecordsThanItKeeps) {
  constexpr int64_t kRecords = 100'010;
  FakeStore store;
  for (int64_t i = 0; i < kRecords; ++i) store.Put("key", "value");
  int64_t next = store.revision();
  const auto visit = [&next](const archive::Change& change) {
    return change.pair.mod_revision == next--;
  };
  const FakePast past(store, "backup", store.revision());
  ASSERT_TRUE(
      past.changes().ReadBackward({[](std::string_view) { return true; }}, false, visit).ok());
  EXPECT_EQ(next, store.revision() - kRecords);
}

}  // namespace
}  // namespace pintle::server::undo
