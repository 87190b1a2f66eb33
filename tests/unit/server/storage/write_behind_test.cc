// WriteBehind over a SegmentStore. The keys are those of the state; segment_store_test.cc has
// records.
#include "server/storage/store/write_behind.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "server/storage/store/segment_store.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;
using Content = std::map<std::string, std::string>;

class WriteBehindTest : public ::testing::Test {
 protected:
  std::unique_ptr<kv::Backend> OpenBackend() {
    auto backend = SegmentStore::Open({.directory = "/store", .files = &files_}).value();
    backend_ = backend.get();
    return backend;
  }
  // A batch at the next position that gives the key this value, or deletes it.
  void Apply(const std::string& key, const std::string& value) {
    kv::BackendBatch batch;
    if (value.empty()) {
      batch.Delete(key);
    } else {
      batch.Put(key, value);
    }
    batch.sequence = kv::Sequence(++sequence_);
    ASSERT_TRUE(store_.Apply(batch).ok());
  }
  void WriteAll() {
    for (absl::StatusOr<bool> more = true; *more;) {
      more = store_.WriteNext();
      ASSERT_TRUE(more.ok()) << more.status();
    }
  }
  static Content All(const kv::BackendReader& reader, const std::string& first = "") {
    Content content;
    EXPECT_TRUE(reader
                    .Scan(first, "~",
                          [&](std::string_view key, std::string_view value) {
                            content.emplace(key, value);
                            return true;
                          })
                    .ok());
    return content;
  }

  MemoryFileSystem files_;
  kv::Backend* backend_ = nullptr;
  uint64_t sequence_ = 0;
  WriteBehind store_{OpenBackend(), [](size_t) {}};
};

TEST_F(WriteBehindTest, WhatIsAppliedIsSeenBeforeItIsWritten) {
  Apply("m", "1");
  Apply("n", "2");
  WriteAll();
  Apply("m", "3");
  Apply("o", "4");
  Apply("n", "");
  const Content expected{{"m", "3"}, {"o", "4"}};
  EXPECT_EQ(All(store_), expected);
  EXPECT_EQ(*store_.Get("m"), "3");
  EXPECT_TRUE(absl::IsNotFound(store_.Get("n").status()));
  EXPECT_EQ(All(*backend_), (Content{{"m", "1"}, {"n", "2"}}));

  EXPECT_GT(store_.waiting_bytes(), 0u);
  WriteAll();
  EXPECT_EQ(store_.waiting_bytes(), 0u);
  EXPECT_EQ(All(*backend_), expected);
  EXPECT_EQ(All(store_), expected);
}

TEST_F(WriteBehindTest, AScanEndsWhereItIsToldTo) {
  for (const char* key : {"m", "o", "q"}) Apply(key, "written");
  WriteAll();
  for (const char* key : {"n", "o", "r"}) Apply(key, "waits");
  EXPECT_THAT(All(store_, "n"), ElementsAre(Pair("n", "waits"), Pair("o", "waits"),
                                            Pair("q", "written"), Pair("r", "waits")));
  for (size_t most = 1; most <= 5; ++most) {
    size_t seen = 0;
    EXPECT_TRUE(store_.Scan("", "~", [&](auto, auto) { return ++seen < most; }).ok());
    EXPECT_EQ(seen, most);
  }
}

TEST_F(WriteBehindTest, WhatIsFrozenStaysAsItWas) {
  Apply("m", "1");
  WriteAll();
  Apply("n", "2");
  const auto frozen = store_.NewSnapshot();
  Apply("m", "");
  Apply("o", "3");
  const Content then{{"m", "1"}, {"n", "2"}};
  EXPECT_EQ(All(*frozen), then);
  WriteAll();
  EXPECT_EQ(All(*frozen), then);
  EXPECT_EQ(*frozen->Get("n"), "2");
}

TEST_F(WriteBehindTest, OnAFullDiskWhatIsNotFlushedCountsAsWaiting) {
  Apply("m", "flushed");
  ASSERT_TRUE(store_.Flush().ok());
  files_.SetRoom(0);
  Apply("n", "not flushed");
  EXPECT_TRUE(absl::IsResourceExhausted(store_.Flush()));
  Apply("o", "waits");
  const size_t waiting = store_.waiting_bytes();
  EXPECT_EQ(store_.WriteNext(), absl::StatusOr<bool>(true));
  EXPECT_TRUE(absl::IsResourceExhausted(store_.WriteNext().status()));
  EXPECT_TRUE(store_.out_of_space());
  EXPECT_EQ(store_.waiting_bytes(), waiting);
  EXPECT_EQ(All(store_).size(), 3u);
  EXPECT_EQ(store_.durable_sequence(), kv::Sequence(1));

  files_.SetRoom(MemoryFileSystem::kNever);
  WriteAll();
  EXPECT_FALSE(store_.out_of_space());
  EXPECT_EQ(store_.waiting_bytes(), 0u);
  EXPECT_EQ(store_.durable_sequence(), kv::Sequence(3));
}

TEST_F(WriteBehindTest, AfterAFailedWriteItTakesNothing) {
  Apply("m", "1");
  files_.FailWrites(0);
  EXPECT_TRUE(absl::IsInternal(store_.Flush()));
  EXPECT_TRUE(absl::IsInternal(store_.Apply({})));
}

}  // namespace
}  // namespace pintle::server::storage
