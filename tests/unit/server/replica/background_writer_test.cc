// BackgroundWriter against applying the same batches directly.
#include "server/replica/snapshots/background_writer.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "kv/record/memory_backend.h"
#include "server/storage/store/segment_store.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

std::map<std::string, std::string> PairsOf(const kv::Backend& backend) {
  std::map<std::string, std::string> pairs;
  const auto collect = [&](std::string_view key, std::string_view value) {
    return pairs.emplace(key, value).second;
  };
  EXPECT_EQ(backend.Scan("", "\xff", collect), absl::OkStatus());
  return pairs;
}

TEST(BackgroundWriterTest, AppliesTheSameAsTheCallerWould) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    kv::MemoryBackend direct;
    kv::MemoryBackend background;
    BackgroundWriter writer(background, /*group_bytes=*/random() % 300);
    for (auto batches = random() % 100; batches > 0; --batches) {
      kv::BackendBatch batch;
      for (auto ops = random() % 4; ops > 0; --ops)
        batch.Put(absl::StrCat("z", random() % 40), absl::StrCat(random()));
      ASSERT_EQ(direct.Apply(batch), absl::OkStatus());
      ASSERT_EQ(writer.Add(batch), absl::OkStatus());
    }
    ASSERT_EQ(writer.Finish(), absl::OkStatus());
    EXPECT_EQ(PairsOf(background), PairsOf(direct)) << "seed " << seed;
  }
}

TEST(BackgroundWriterTest, KeepsReturningAnErrorAndAppliesNothingAfterIt) {
  storage::MemoryFileSystem files;
  ASSERT_EQ(files.MakeFolder("/data"), absl::OkStatus());
  const auto store = storage::SegmentStore::Open(
      {.directory = "/data/store", .files = &files, .segment_bytes = 10});
  ASSERT_EQ(store.status(), absl::OkStatus());
  files.SetRoom(0);
  BackgroundWriter writer(**store, /*group_bytes=*/1);
  kv::BackendBatch first;
  first.Put("z1", std::string(100, 'v'));
  kv::BackendBatch second;
  second.Put("z2", "v");
  EXPECT_EQ(writer.Add(first), absl::OkStatus());
  EXPECT_TRUE(absl::IsResourceExhausted(writer.Add(second)));
  EXPECT_TRUE(absl::IsResourceExhausted(writer.Add(second)));
  EXPECT_TRUE(absl::IsResourceExhausted(writer.Finish()));
  EXPECT_TRUE(absl::IsNotFound((*store)->Get("z2").status()));
}

}  // namespace
}  // namespace pintle::server::replica
