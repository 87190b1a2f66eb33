#include "server/storage/log/segment_preparer.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/status_macros.h"

namespace pintle::server::storage {
namespace {

// Written out in parts: one large sync would make the log's own wait for all of it.
constexpr size_t kPartBytes = File::kMostZeros;

struct alignas(File::kUncachedAlignment) PartBuffer {
  std::array<char, kPartBytes> bytes;
};

}  // namespace

SegmentPreparer::SegmentPreparer(FileSystem& files, Options options)
    : files_(files), options_(std::move(options)) {
  PINTLE_CHECK(kPartBytes % options_.sector_bytes == 0, "a part consists of whole sectors");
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

absl::Status SegmentPreparer::WaitUntilAllowed(size_t bytes) {
  if (options_.inline_only) return absl::OkStatus();  // within Take
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return allowed_ >= bytes || hurries_ || stopping_; });
  return stopping_ ? absl::CancelledError("the WAL is being closed") : absl::OkStatus();
}

absl::StatusOr<SegmentPreparer::Prepared> SegmentPreparer::Take() {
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

absl::StatusOr<SegmentPreparer::Prepared> SegmentPreparer::MakeAhead(size_t bytes) {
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
  return Make(bytes, /*ahead=*/true);
}

absl::Status SegmentPreparer::MakeNow(size_t bytes) {
  return Make(bytes, /*ahead=*/false).status();
}

absl::StatusOr<SegmentPreparer::Prepared> SegmentPreparer::Make(size_t bytes, bool ahead) {
  // Read before the spare file is taken: the permission does not cover one of an earlier process.
  const bool keeps = ahead && keeps_leftovers_;
  // Old content may be a whole segment, cut short: a file that is reused is new for the rest.
  if (files_.Exists(options_.path)) PINTLE_RETURN_IF_ERROR(files_.Remove(options_.path));
  if (files_.Exists(options_.spare))
    PINTLE_RETURN_IF_ERROR(files_.Rename(options_.spare, options_.path));
  absl::StatusOr<Prepared> made = Fill(bytes, ahead, keeps);
  if (!made.ok() && files_.Exists(options_.path)) files_.Remove(options_.path).IgnoreError();
  return made;
}

absl::StatusOr<SegmentPreparer::Prepared> SegmentPreparer::Fill(size_t bytes, bool ahead,
                                                                bool keeps) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files_.OpenForWrite(options_.path));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (keeps && size == bytes) {
    // The hashes must be those of what a power failure leaves.
    PINTLE_RETURN_IF_ERROR(file->Sync());
    // After a read error, the zeros let the disk replace its bad sectors.
    if (absl::StatusOr<Leftovers> read = ReadLeftovers(*file, bytes); read.ok())
      return Prepared{bytes, *std::move(read)};
  }
  if (size > bytes) PINTLE_RETURN_IF_ERROR(file->Truncate(bytes));
  for (size_t at = 0; at < bytes; at += kPartBytes) {
    const size_t part = std::min(kPartBytes, bytes - at);
    if (ahead) PINTLE_RETURN_IF_ERROR(WaitUntilAllowed(at + part));
    PINTLE_RETURN_IF_ERROR(file->WriteZeros(at, part));
    PINTLE_RETURN_IF_ERROR(file->WriteOut(at, part));
  }
  base::FaultPoint("wal.segment_zeroed");
  PINTLE_RETURN_IF_ERROR(file->Sync());
  return Prepared{bytes};
}

absl::StatusOr<Leftovers> SegmentPreparer::ReadLeftovers(File& file, size_t bytes) {
  Leftovers leftovers{.sector_bytes = static_cast<uint32_t>(options_.sector_bytes)};
  const auto buffer = std::make_unique_for_overwrite<PartBuffer>();
  for (size_t at = 0; at < bytes; at += kPartBytes) {
    const size_t part = std::min(kPartBytes, bytes - at);
    PINTLE_RETURN_IF_ERROR(WaitUntilAllowed(at + part));
    PINTLE_ASSIGN_OR_RETURN(const size_t got, file.ReadUncached(at, part, buffer->bytes.data()));
    if (got != part) return absl::DataLossError(options_.path + " has shrunk");
    leftovers.Add({buffer->bytes.data(), part});
  }
  base::FaultPoint("wal.leftovers_read");
  return leftovers;
}

void SegmentPreparer::Run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || wanted_.has_value(); });
    if (stopping_) return;
    const size_t bytes = *std::exchange(wanted_, std::nullopt);
    working_ = true;
    lock.unlock();
    absl::StatusOr<Prepared> made = MakeAhead(bytes);
    lock.lock();
    working_ = false;
    status_ = made.status();
    if (made.ok()) done_ = *std::move(made);
    changed_.notify_all();
  }
}

}  // namespace pintle::server::storage
