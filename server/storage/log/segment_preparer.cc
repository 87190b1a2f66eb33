#include "server/storage/log/segment_preparer.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "base/fault_point.h"
#include "base/status_macros.h"

namespace pintle::server::storage {
namespace {

// Written and synced in parts: one large sync would make the log's own wait for all of it.
constexpr size_t kPartBytes = File::kMostZeros;

absl::Status WriteZeros(FileSystem& files, const std::string& path, size_t bytes,
                        const std::atomic<bool>& stopping,
                        const std::function<void(size_t end)>& before_part) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.OpenForWrite(path));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size > bytes) PINTLE_RETURN_IF_ERROR(file->Truncate(bytes));
  for (size_t at = 0; at < bytes; at += kPartBytes) {
    before_part(std::min(at + kPartBytes, bytes));
    if (stopping) return absl::CancelledError("the WAL is being closed");
    PINTLE_RETURN_IF_ERROR(file->WriteZeros(at, std::min(kPartBytes, bytes - at)));
    if (at + kPartBytes < bytes) PINTLE_RETURN_IF_ERROR(file->Sync());
  }
  base::FaultPoint("wal.segment_zeroed");
  return file->Sync();
}

}  // namespace

SegmentPreparer::SegmentPreparer(FileSystem& files, Options options)
    : files_(files), options_(std::move(options)) {
  if (!options_.inline_only) thread_ = std::thread([this] { Run(); });
}

SegmentPreparer::~SegmentPreparer() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void SegmentPreparer::Prepare(size_t bytes) {
  {
    const std::lock_guard lock(mutex_);
    wanted_ = bytes;
    allowed_ = 0;
    done_.reset();
    status_ = absl::OkStatus();
  }
  changed_.notify_all();
}

void SegmentPreparer::Allow(size_t bytes) {
  if (bytes < allowed_ + kPartBytes) return;
  {
    const std::lock_guard lock(mutex_);
    allowed_ = bytes;
  }
  changed_.notify_all();
}

void SegmentPreparer::WaitUntilAllowed(size_t bytes) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return allowed_ >= bytes || hurries_ || stopping_; });
}

absl::StatusOr<size_t> SegmentPreparer::Take() {
  std::unique_lock lock(mutex_);
  if (options_.inline_only && wanted_) {
    return MakeAhead(*std::exchange(wanted_, std::nullopt));
  }
  hurries_ = true;
  changed_.notify_all();
  changed_.wait(lock, [this] { return !wanted_.has_value() && !working_; });
  hurries_ = false;
  if (!status_.ok()) return status_;
  if (!done_) return absl::NotFoundError("no segment was requested");
  return *std::exchange(done_, std::nullopt);
}

absl::StatusOr<size_t> SegmentPreparer::MakeAhead(size_t bytes) {
  if (options_.keep_free_bytes > 0) {
    const std::string folder = options_.path.substr(0, options_.path.rfind('/'));
    PINTLE_ASSIGN_OR_RETURN(uint64_t room, files_.FreeBytes(folder));
    for (const std::string& there : {options_.path, options_.spare}) {
      if (files_.Exists(there)) room += files_.FileSize(there).value_or(0);
    }
    while (bytes > options_.smallest_bytes && room < bytes + options_.keep_free_bytes) bytes /= 2;
    if (room < bytes + options_.keep_free_bytes) {
      return absl::ResourceExhaustedError("not enough free disk space to preallocate a segment");
    }
  }
  PINTLE_RETURN_IF_ERROR(Make(bytes, /*in_step=*/!options_.inline_only));
  return bytes;
}

absl::Status SegmentPreparer::MakeNow(size_t bytes) { return Make(bytes, /*in_step=*/false); }

absl::Status SegmentPreparer::Make(size_t bytes, bool in_step) {
  // Old content may be a whole segment, cut short: a file that is reused is new for the rest.
  if (files_.Exists(options_.path)) PINTLE_RETURN_IF_ERROR(files_.Remove(options_.path));
  if (files_.Exists(options_.spare))
    PINTLE_RETURN_IF_ERROR(files_.Rename(options_.spare, options_.path));
  absl::Status made = WriteZeros(files_, options_.path, bytes, stopping_, [&](size_t end) {
    if (in_step) WaitUntilAllowed(end);
  });
  if (!made.ok() && files_.Exists(options_.path)) made.Update(files_.Remove(options_.path));
  return made;
}

void SegmentPreparer::Run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || wanted_.has_value(); });
    if (stopping_) return;
    const size_t bytes = *std::exchange(wanted_, std::nullopt);
    working_ = true;
    lock.unlock();
    const absl::StatusOr<size_t> made = MakeAhead(bytes);
    lock.lock();
    working_ = false;
    status_ = made.status();
    if (made.ok()) done_ = *made;
    changed_.notify_all();
  }
}

}  // namespace pintle::server::storage
