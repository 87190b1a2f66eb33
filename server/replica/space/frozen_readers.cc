#include "server/replica/space/frozen_readers.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"

namespace pintle::server::replica {
namespace {

// What a stalled reader may always pin, in minimums.
constexpr uint64_t kStalledMinimums = 16;

}  // namespace

class FrozenReaders::Reader final : public kv::BackendReader {
 public:
  explicit Reader(std::shared_ptr<const kv::BackendReader> content)
      : content_(std::move(content)) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    PINTLE_ASSIGN_OR_RETURN(const auto content, Use());
    return content->Get(key);
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    PINTLE_ASSIGN_OR_RETURN(const auto content, Use());
    return content->Scan(first, last, visit);
  }
  uint64_t pinned_bytes() const override {
    const base::MutexLock lock(mutex_);
    if (content_ == nullptr) return 0;
    return store_replaced_ ? UINT64_MAX : content_->pinned_bytes();
  }

  void StoreReplaced() { store_replaced_ = true; }
  absl::Duration IdleFor(absl::Time now) {
    if (used_.exchange(false)) last_used_ = now;
    return now - last_used_;
  }
  void End() {
    std::shared_ptr<const kv::BackendReader> ended;  // freed outside the lock
    const base::MutexLock lock(mutex_);
    ended.swap(content_);
  }

 private:
  absl::StatusOr<std::shared_ptr<const kv::BackendReader>> Use() const {
    used_ = true;
    const base::MutexLock lock(mutex_);
    if (content_ != nullptr) return content_;
    return absl::AbortedError(
        "pintle: the snapshot was ended because it kept too much disk space in use: try again");
  }

  mutable base::Mutex mutex_;
  std::shared_ptr<const kv::BackendReader> content_ ABSL_GUARDED_BY(mutex_);
  mutable std::atomic<bool> used_ = true;
  std::atomic<bool> store_replaced_ = false;
  absl::Time last_used_;  // of EndHoarders
};

std::shared_ptr<const kv::BackendReader> FrozenReaders::Track(
    std::shared_ptr<const kv::BackendReader> content) {
  auto reader = std::make_shared<Reader>(std::move(content));
  const base::MutexLock lock(mutex_);
  std::erase_if(readers_, [](const auto& each) { return each.expired(); });
  readers_.push_back(reader);
  return reader;
}

std::vector<std::shared_ptr<FrozenReaders::Reader>> FrozenReaders::Open() {
  std::vector<std::shared_ptr<Reader>> open;
  const base::MutexLock lock(mutex_);
  for (const auto& each : readers_) {
    if (std::shared_ptr<Reader> reader = each.lock()) open.push_back(std::move(reader));
  }
  return open;
}

void FrozenReaders::StoreReplaced() {
  for (const auto& reader : Open()) reader->StoreReplaced();
}

void FrozenReaders::EndHoarders(absl::Time now, uint64_t live_bytes, bool disk_nearly_full) {
  const uint64_t stalled_limit = std::max(kStalledMinimums * min_pinned_bytes_, live_bytes / 4);
  for (const auto& reader : Open()) {
    const bool stalled = reader->IdleFor(now) >= kStalledAfter;
    if (!stalled && !disk_nearly_full) continue;
    if (reader->pinned_bytes() < (disk_nearly_full ? min_pinned_bytes_ : stalled_limit)) continue;
    base::LogWarning(
        "ended a backup, snapshot, content check or archive upload that kept old segments on disk: "
        "{}",
        disk_nearly_full ? "the disk is nearly full" : "its reader has stalled");
    reader->End();
  }
}

}  // namespace pintle::server::replica
