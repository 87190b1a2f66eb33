// A SegmentStore on a disk in memory, beside a MemoryBackend that gets the same batches.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "server/storage/store/segment_store.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::storage {

using Pairs = std::map<std::string, std::string>;

inline absl::StatusOr<Pairs> PairsOf(const kv::BackendReader& reader, const std::string& first = "",
                                     const std::string& last = "~") {
  Pairs pairs;
  const absl::Status status =
      reader.Scan(first, last, [&](std::string_view key, std::string_view value) {
        EXPECT_TRUE(pairs.empty() || pairs.rbegin()->first < key) << "keys ascend";
        return pairs.emplace(key, value).second;
      });
  if (!status.ok()) return status;
  return pairs;
}

// Makes batches as kv::Store does. The values do not compress.
class BatchMaker {
 public:
  explicit BatchMaker(uint64_t seed) : random_(seed) {}

  uint64_t Below(uint64_t limit) { return random_() % limit; }

  kv::BackendBatch Records(int count, size_t value_bytes) {
    kv::BackendBatch batch;
    ++revision_;
    for (int sub = 0; sub < count; ++sub) {
      const bool tombstone = Below(10) == 0;
      std::string value(value_bytes, '\0');
      for (char& byte : value) byte = static_cast<char>(random_());
      const std::string key = kv::RecordKey({revision_, sub}, tombstone);
      live_.push_back({revision_, static_cast<uint32_t>(sub), tombstone,
                       static_cast<uint32_t>(key.size() + value.size()) & 0x7fffffffu});
      batch.Put(key, std::move(value));
    }
    batch.sequence = kv::Sequence(revision_);
    batch.Put(kv::StateKey(), std::to_string(revision_));
    return batch;
  }
  // Each live record dies with that chance.
  kv::BackendBatch Compaction(uint64_t percent) {
    auto dead = std::make_shared<std::deque<kv::DeadRecord>>();
    std::erase_if(live_, [&](const kv::DeadRecord& record) {
      if (Below(100) >= percent) return false;
      dead->push_front(record);
      return true;
    });
    kv::BackendBatch batch;
    batch.dead = std::move(dead);
    batch.Put(kv::ScheduledCompactionKey(), kv::EncodeNumber(revision_));
    batch.Put(kv::FinishedCompactionKey(), std::to_string(random_()));
    return batch;
  }
  kv::BackendBatch Any() {
    if (Below(25) == 0) return Compaction(Below(2) == 0 ? 95 : Below(60));
    kv::BackendBatch batch = Records(static_cast<int>(Below(Below(20) == 0 ? 200 : 4)), Below(300));
    const std::string lease = "l" + std::to_string(Below(30));
    Below(3) == 0 ? batch.Delete(lease) : batch.Put(lease, std::string(Below(3), 'x'));
    return batch;
  }

  uint64_t live_bytes() const {
    uint64_t bytes = 0;
    for (const kv::DeadRecord& record : live_) bytes += record.bytes;
    return bytes;
  }

 private:
  std::mt19937_64 random_;
  int64_t revision_ = 1;
  std::vector<kv::DeadRecord> live_;
};

class SegmentTest : public ::testing::Test {
 protected:
  static constexpr size_t kSegmentBytes = 8192;

  void SetUp() override { ASSERT_TRUE(Open().ok()); }

  SegmentStoreOptions Options() {
    return {.directory = "/store",
            .files = &files_,
            .segment_bytes = kSegmentBytes,
            .max_open_files = 16,
            .min_manifest_growth_bytes = 40000,
            .flush_on_close = false};
  }
  absl::Status Open() {
    store_.reset();
    auto opened = SegmentStore::Open(Options());
    if (!opened.ok()) return opened.status();
    store_ = *std::move(opened);
    return absl::OkStatus();
  }
  absl::Status Apply(const kv::BackendBatch& batch) {
    EXPECT_TRUE(model_.Apply(batch).ok());
    return store_->Apply(batch);
  }
  void Write(int records, size_t value_bytes = 200) {
    for (int i = 0; i < records; ++i) ASSERT_TRUE(Apply(batches_.Records(1, value_bytes)).ok());
    ASSERT_TRUE(store_->Flush().ok());
  }
  absl::Status RunPass(bool thorough) {
    for (RewritePass pass{.thorough = thorough};;) {
      const absl::StatusOr<bool> more = store_->RewriteNext(pass);
      if (!more.ok()) return more.status();
      if (!*more) return pass.result;
    }
  }
  bool EqualsModel() { return PairsOf(*store_).value() == PairsOf(model_).value(); }

  std::vector<std::string> SegmentPaths() {
    std::vector<std::string> paths;
    const auto names = files_.List("/store");
    for (const std::string& name : names.value()) {
      if (name.ends_with(".ldb")) paths.push_back("/store/" + name);
    }
    return paths;
  }
  uint64_t SegmentFileBytes() {
    uint64_t bytes = 0;
    for (const std::string& path : SegmentPaths()) bytes += files_.FileSize(path).value();
    return bytes;
  }

  MemoryFileSystem files_;
  BatchMaker batches_{1};
  kv::MemoryBackend model_;
  std::unique_ptr<SegmentStore> store_;
};

}  // namespace pintle::server::storage
