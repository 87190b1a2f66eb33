// WriteBehind over a backend whose disk has room or none, and keeps what was flushed.
#include "server/storage/store/write_behind.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "kv/record/memory_backend.h"

namespace pintle::server::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;
using Content = std::map<std::string, std::string>;

struct Disk {
  std::unique_ptr<kv::MemoryBackend> flushed = std::make_unique<kv::MemoryBackend>();
  bool room = true;
  int opened = 0;
};

// Of files that go when another one is opened.
class DiskSnapshot final : public kv::BackendReader {
 public:
  DiskSnapshot(const Disk& disk, std::unique_ptr<const kv::BackendReader> content)
      : disk_(disk), number_(disk.opened), content_(std::move(content)) {}
  absl::StatusOr<std::string> Get(std::string_view key) const override {
    if (number_ != disk_.opened) return absl::DataLossError("its files belong to another");
    return content_->Get(key);
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    return content_->Scan(first, last, visit);
  }

 private:
  const Disk& disk_;
  const int number_;
  const std::unique_ptr<const kv::BackendReader> content_;
};

class DiskBackend final : public kv::Backend {
 public:
  explicit DiskBackend(Disk& disk)
      : disk_(disk), number_(++disk.opened), now_(disk.flushed->Clone()) {}

  absl::Status Apply(const kv::BackendBatch& batch) override {
    failed_ = failed_ || !disk_.room;
    return failed_ ? absl::ResourceExhaustedError("no space left") : now_->Apply(batch);
  }
  absl::StatusOr<std::string> Get(std::string_view key) const override {
    if (number_ != disk_.opened) return absl::DataLossError("its files belong to another");
    return now_->Get(key);
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    const std::string original(first);
    absl::Status status = now_->Scan(first, last, visit);
    EXPECT_EQ(first, original) << "LevelDB's errors quote the first key after the scan";
    return status;
  }
  kv::Sequence durable_sequence() const override { return durable_; }
  absl::Status Flush() override {
    if (failed_) return absl::ResourceExhaustedError("no space left");
    disk_.flushed = now_->Clone();
    durable_ = now_->durable_sequence();
    return absl::OkStatus();
  }
  std::unique_ptr<const kv::BackendReader> NewSnapshot() const override {
    return std::make_unique<DiskSnapshot>(disk_, now_->NewSnapshot());
  }

 private:
  Disk& disk_;
  const int number_;
  const std::unique_ptr<kv::MemoryBackend> now_;
  kv::Sequence durable_;
  bool failed_ = false;
};

class WriteBehindTest : public ::testing::Test {
 protected:
  WriteBehind::Opened Open() {
    auto backend = std::make_unique<DiskBackend>(disk_);
    backend_ = backend.get();
    return {std::move(backend), disk_.flushed->durable_sequence()};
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

  Disk disk_;
  DiskBackend* backend_ = nullptr;  // the newest
  uint64_t sequence_ = 0;
  WriteBehind store_{Open(), {.reopen = [this]() -> absl::StatusOr<WriteBehind::Opened> {
                       if (!disk_.room) return absl::ResourceExhaustedError("still none");
                       return Open();
                     }}};
};

TEST_F(WriteBehindTest, WhatIsAppliedIsSeenBeforeItIsWritten) {
  Apply("a", "1");
  Apply("b", "2");
  WriteAll();
  Apply("a", "3");
  Apply("c", "4");
  Apply("b", "");
  const Content expected{{"a", "3"}, {"c", "4"}};
  EXPECT_EQ(All(store_), expected);
  EXPECT_EQ(*store_.Get("a"), "3");
  EXPECT_TRUE(absl::IsNotFound(store_.Get("b").status()));
  EXPECT_EQ(All(*backend_), (Content{{"a", "1"}, {"b", "2"}}));

  EXPECT_GT(store_.waiting_bytes(), 0u);
  WriteAll();
  EXPECT_EQ(store_.waiting_bytes(), 0u);
  EXPECT_EQ(All(*backend_), expected);
  EXPECT_EQ(All(store_), expected);
}

TEST_F(WriteBehindTest, AScanEndsWhereItIsToldTo) {
  for (const char* key : {"a", "c", "e"}) Apply(key, "written");
  WriteAll();
  for (const char* key : {"b", "c", "f"}) Apply(key, "waits");
  EXPECT_THAT(All(store_, "b"), ElementsAre(Pair("b", "waits"), Pair("c", "waits"),
                                            Pair("e", "written"), Pair("f", "waits")));
  for (size_t most = 1; most <= 5; ++most) {
    size_t seen = 0;
    EXPECT_TRUE(store_.Scan("", "~", [&](auto, auto) { return ++seen < most; }).ok());
    EXPECT_EQ(seen, most);
  }
}

TEST_F(WriteBehindTest, WhatIsFrozenStaysAsItWas) {
  Apply("a", "1");
  WriteAll();
  Apply("b", "2");
  const auto frozen = store_.NewSnapshot();
  Apply("a", "");
  Apply("c", "3");
  const Content then{{"a", "1"}, {"b", "2"}};
  EXPECT_EQ(All(*frozen), then);
  WriteAll();
  EXPECT_EQ(All(*frozen), then);
  EXPECT_EQ(*frozen->Get("b"), "2");
}

TEST_F(WriteBehindTest, WithoutRoomNothingThatWasSeenGoesBack) {
  Apply("a", "flushed");
  WriteAll();
  ASSERT_TRUE(store_.Flush().ok());
  Apply("b", "written, not flushed");
  WriteAll();
  const auto frozen = store_.NewSnapshot();
  disk_.room = false;
  Apply("c", "never written");
  const Content expected = All(store_);
  EXPECT_EQ(expected.size(), 3u);
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(absl::IsResourceExhausted(store_.WriteNext().status()));
    EXPECT_EQ(All(store_), expected);
  }
  Apply("d", "waits too");
  EXPECT_EQ(store_.durable_sequence(), kv::Sequence(1));

  disk_.room = true;
  WriteAll();
  EXPECT_EQ(disk_.opened, 2);
  EXPECT_EQ(All(*backend_).size(), 4u);
  EXPECT_EQ(All(store_), All(*backend_));
  EXPECT_EQ(*store_.Get("b"), "written, not flushed");
  // Its files are another's now: that is no damage.
  EXPECT_TRUE(absl::IsUnavailable(frozen->Get("a").status()));
}

TEST_F(WriteBehindTest, AStoreThatHasLostWhatWasFlushedIsDamaged) {
  Apply("a", "1");
  WriteAll();
  ASSERT_TRUE(store_.Flush().ok());
  disk_.room = false;
  Apply("b", "2");
  EXPECT_TRUE(absl::IsResourceExhausted(store_.WriteNext().status()));
  disk_.room = true;
  disk_.flushed = std::make_unique<kv::MemoryBackend>();
  EXPECT_TRUE(absl::IsDataLoss(store_.WriteNext().status()));
  EXPECT_TRUE(absl::IsDataLoss(store_.Apply({})));
}

TEST_F(WriteBehindTest, FewWrittenBatchesAreKept) {
  const std::string large(size_t{1} << 20, 'x');
  for (int i = 0; i < 40; ++i) {
    Apply(absl::StrCat("k", i), large);
    WriteAll();
  }
  EXPECT_GE(store_.durable_sequence(), kv::Sequence(40 - 17)) << "a flush was asked for";
}

}  // namespace
}  // namespace pintle::server::storage
