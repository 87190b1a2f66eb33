#include "server/cli/past/downloads.h"

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/monotonic_clock.h"
#include "base/mutex.h"
#include "base/status_macros.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/scratch.h"
#include "server/convert/backup/status_text.h"

namespace pintle::server::cli {
namespace {

class Copies {
 public:
  Copies() { OpenCopies().IgnoreError(); }  // then there is no space

  absl::StatusOr<std::string> Get(archive::Bucket& bucket, const std::string& path) {
    if (std::optional<std::string> copy = CopyOf(path)) return *std::move(copy);
    absl::StatusOr<std::string> bytes = bucket.Get(path);
    if (bytes.ok()) Keep(path, *bytes);
    return bytes;
  }

 private:
  struct Place {
    uint64_t offset = 0;
    size_t bytes = 0;
  };

  // The file loses its name at once, so that a killed command leaves nothing behind.
  absl::Status OpenCopies() {
    PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> scratch, Scratch::Create());
    PINTLE_ASSIGN_OR_RETURN(copies_, scratch->files().OpenForWrite(scratch->PathOf("downloads")));
    PINTLE_ASSIGN_OR_RETURN(const uint64_t free, scratch->files().FreeBytes(scratch->PathOf("")));
    max_bytes_ = free / 4;
    return absl::OkStatus();
  }

  std::optional<std::string> CopyOf(const std::string& path) {
    const base::MutexLock lock(mutex_);
    const auto place = places_.find(path);
    if (place == places_.end()) return std::nullopt;
    std::string bytes(place->second.bytes, '\0');
    if (copies_->ReadAt(place->second.offset, bytes.size(), bytes.data()).value_or(0) <
        bytes.size())
      return std::nullopt;
    return bytes;
  }

  void Keep(const std::string& path, std::string_view bytes) {
    const base::MutexLock lock(mutex_);
    if (used_bytes_ + bytes.size() >= max_bytes_ || places_.size() >= archive::kMaxListedEntries ||
        !copies_->WriteAt(used_bytes_, std::span(&bytes, 1)).ok())
      return;
    places_[path] = {used_bytes_, bytes.size()};
    used_bytes_ += bytes.size();
  }

  std::unique_ptr<storage::File> copies_;
  uint64_t max_bytes_ = 0;
  base::Mutex mutex_;
  uint64_t used_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Place> places_ ABSL_GUARDED_BY(mutex_);
};

class DownloadBucket final : public archive::Bucket {
 public:
  DownloadBucket(std::unique_ptr<Bucket> inner, bool keeps_copies) : inner_(std::move(inner)) {
    if (keeps_copies) copies_.emplace();
  }

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    return inner_->Put(path, bytes);
  }
  absl::Status Remove(const std::string& path) override { return inner_->Remove(path); }
  void Cancel() override { inner_->Cancel(); }
  bool LeavesMachine() override { return inner_->LeavesMachine(); }

  absl::StatusOr<std::string> Get(const std::string& path) override {
    if (Interrupted()) return absl::CancelledError("interrupted");
    const absl::Time began = base::MonotonicNow();
    absl::StatusOr<std::string> bytes = copies_ ? copies_->Get(*inner_, path) : inner_->Get(path);
    Count(path.substr(0, path.rfind('/')), began, bytes.ok() ? bytes->size() : 0);
    return bytes;
  }

  absl::StatusOr<archive::Listing> List(const std::string& directory) override {
    const absl::Time began = base::MonotonicNow();
    absl::StatusOr<archive::Listing> listing = inner_->List(directory);
    Count(directory, began, 0);
    return listing;
  }

 private:
  // Whole lines, which suit a log and do not garble the command's other output.
  void Count(const std::string& directory, absl::Time began, uint64_t bytes) {
    constexpr absl::Duration kMaxPause = absl::Milliseconds(100);  // a longer one is a wait
    constexpr absl::Duration kMaxInterval = absl::Seconds(10);
    const base::MutexLock lock(mutex_);
    const absl::Time now = base::MonotonicNow();
    ++reads_;
    bytes_ += bytes;
    busy_ += now - std::max(std::exchange(last_read_, now), began - kMaxPause);
    if (busy_ < next_report_) return;
    next_report_ = busy_ + std::min(busy_, kMaxInterval);
    std::cerr << absl::StrCat("Reading the archive: ", reads_, " reads and ",
                              backup::HumanBytes(bytes_), " so far, now in ", directory, "/\n");
  }

  const std::unique_ptr<Bucket> inner_;
  std::optional<Copies> copies_;
  base::Mutex mutex_;
  uint64_t reads_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Time last_read_ ABSL_GUARDED_BY(mutex_) = base::MonotonicNow();
  absl::Duration busy_ ABSL_GUARDED_BY(mutex_);
  absl::Duration next_report_ ABSL_GUARDED_BY(mutex_) = absl::Seconds(2);
};

}  // namespace

std::unique_ptr<archive::Bucket> ForDownloads(std::unique_ptr<archive::Bucket> bucket,
                                              bool keeps_copies) {
  return std::make_unique<DownloadBucket>(std::move(bucket), keeps_copies);
}

}  // namespace pintle::server::cli
