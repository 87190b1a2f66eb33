// Which commands the main loop may apply itself, because they read nothing from disk.
#include <gtest/gtest.h>

#include <memory>

#include "kv/record/memory_backend.h"
#include "kv/store.h"

namespace pintle::kv {
namespace {

TEST(Quick, OnlyValuesThatDecideTheOutcomeCount) {
  const auto store = *Store::Open(std::make_shared<MemoryBackend>(), {.value_cache_bytes = 0});
  store->Apply(PutRequest{.key = "k", .value = "not cached"});
  ASSERT_TRUE(store->Write(Sequence(1), 1).ok());
  store->Publish();
  const auto update = [](int64_t mod_revision) {
    const Compare unchanged{
        .target = Compare::Target::kMod, .range = {"k", ""}, .number = mod_revision};
    return TxnRequest{.compares = {unchanged},
                      .success = {PutRequest{.key = "k", .value = "new"}},
                      .failure = {RangeRequest{.range = {"k", ""}}}};
  };
  EXPECT_TRUE(store->IsQuick(update(store->view()->revision())));
  EXPECT_TRUE(store->IsQuick(update(1)));
  EXPECT_FALSE(store->IsQuick(PutRequest{.key = "k", .ignore_value = true}));
  EXPECT_FALSE(store->IsQuick(
      TxnRequest{.compares = {{.target = Compare::Target::kValue, .range = {"k", ""}}}}));
}

}  // namespace
}  // namespace pintle::kv
