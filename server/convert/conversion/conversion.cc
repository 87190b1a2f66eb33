#include "server/convert/conversion/conversion.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/convert/backup/status_text.h"
#include "server/convert/conversion/leveldb_store.h"
#include "server/convert/conversion/resurrected_records.h"
#include "server/storage/layout.h"
#include "server/storage/overlay_file_system.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::conversion {
namespace {

using storage::DataDirFormat;

constexpr uint64_t kCopyBatchBytes = uint64_t{1} << 20;
constexpr uint64_t kReportEveryBytes = uint64_t{16} << 20;
// Beyond the size of the old store, and an eighth of it for a different layout.
constexpr uint64_t kSpareBytes = uint64_t{4} << 20;
constexpr char kCopying[] = "converting the store";
constexpr char kVerifying[] = "verifying the store";

// Of a sequence of keys and values.
struct ContentDigest {
  uint64_t count = 0;
  uint64_t bytes = 0;
  uint32_t crc = 0;

  // True after every kReportEveryBytes.
  bool Add(std::string_view key, std::string_view value) {
    const uint64_t before = std::exchange(bytes, bytes + key.size() + value.size());
    ++count;
    crc = base::ExtendCrc32c(base::ExtendCrc32c(crc, key), value);
    return bytes / kReportEveryBytes != before / kReportEveryBytes;
  }
  friend bool operator==(const ContentDigest&, const ContentDigest&) = default;
};

absl::Status ForEachEntry(
    const kv::BackendReader& store,
    const std::function<absl::Status(std::string_view, std::string_view)>& visit) {
  absl::Status status;
  PINTLE_RETURN_IF_ERROR(
      store.Scan("", std::string(8, '\xff'), [&](std::string_view key, std::string_view value) {
        status = visit(key, value);
        return status.ok();
      }));
  return status;
}

// DATA_LOSS would make the member discard the old store, which is intact.
absl::Status OfNewStore(const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  return absl::InternalError("the converted store is corrupt: " + std::string(status.message()));
}

// Builds the data directory's next store from its active one.
class StoreCopy {
 public:
  StoreCopy(storage::FileSystem& files, storage::DataDir& dir,
            const backup::StoppableProgress& progress)
      : files_(files), dir_(dir), progress_(progress), old_bytes_(BytesIn(dir.store_folder())) {}

  absl::Status CheckSpace() const {
    PINTLE_ASSIGN_OR_RETURN(const uint64_t free,
                            files_.FreeBytes(dir_.path() + storage::kMemberPath));
    const uint64_t available = free + files_.FileSize(dir_.reserve_path()).value_or(0);
    const uint64_t needed = old_bytes_ + old_bytes_ / 8 + kSpareBytes;
    if (available >= needed) return absl::OkStatus();
    return NoSpace(absl::StrCat("it needs ", backup::HumanBytes(needed), ", and ",
                                backup::HumanBytes(available), " are free"));
  }

  // On an error, the new store is removed.
  absl::Status Build(const kv::BackendReader& old, const ResurrectedRecords& omitted) {
    absl::Status status = Write(old, omitted);
    if (status.ok()) status = OfNewStore(Verify());
    if (status.ok() && omitted_any_) status = omitted.SetAside(files_, dir_.path(), old);
    if (status.ok()) return status;
    dir_.DropNewStore().IgnoreError();  // or the next Claim does it
    // A start repeats what fails with this code, and would fill the disk again and again.
    return absl::IsResourceExhausted(status) ? NoSpace(std::string(status.message())) : status;
  }

 private:
  // Index files are not converted: the first start writes a new one.
  uint64_t BytesIn(const std::string& folder) const {
    uint64_t bytes = 0;
    for (const std::string& name : files_.List(folder).value_or(std::vector<std::string>())) {
      if (!name.starts_with("index"))
        bytes += files_.FileSize(absl::StrCat(folder, "/", name)).value_or(0);
    }
    return bytes;
  }

  absl::Status NoSpace(const std::string& detail) const {
    return base::WithAdvice(
        absl::FailedPreconditionError(absl::StrCat("not enough disk space to convert the store in ",
                                                   dir_.path(), ": ", detail)),
        "The store is unchanged. Free space on that disk, or run the member with its previous "
        "release, and compact and defragment it.");
  }

  absl::Status Write(const kv::BackendReader& old, const ResurrectedRecords& omitted) {
    PINTLE_RETURN_IF_ERROR(progress_(kCopying, 0, old_bytes_));
    PINTLE_ASSIGN_OR_RETURN(folder_, dir_.NewStoreFolder());
    const auto store = storage::SegmentStore::Open(
        {.directory = folder_, .files = &files_, .flush_on_close = false});
    PINTLE_RETURN_IF_ERROR(OfNewStore(store.status()));
    kv::BackendBatch batch;
    uint64_t applied_bytes = 0;
    const auto apply = [&] {
      applied_bytes = written_.bytes;
      return OfNewStore((*store)->TakeBatch(std::exchange(batch, {})));
    };
    const auto copy = [&](std::string_view key, std::string_view value) {
      if (omitted.Contains(key)) {
        omitted_any_ = true;
        return absl::OkStatus();
      }
      batch.Put(std::string(key), std::string(value));
      if (written_.Add(key, value)) {
        const uint64_t done = std::min(BytesIn(folder_), old_bytes_ - 1);
        PINTLE_RETURN_IF_ERROR(progress_(kCopying, done, old_bytes_));
      }
      return written_.bytes - applied_bytes < kCopyBatchBytes ? absl::OkStatus() : apply();
    };
    PINTLE_RETURN_IF_ERROR(ForEachEntry(old, copy));
    PINTLE_RETURN_IF_ERROR(apply());
    PINTLE_RETURN_IF_ERROR(OfNewStore((*store)->Flush()));
    return progress_(kCopying, old_bytes_, old_bytes_);
  }

  absl::Status Verify() const {
    storage::OverlayFileSystem overlay(files_);
    PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Backend> store,
                            OpenAnyStore(overlay, folder_));
    ContentDigest read;
    PINTLE_RETURN_IF_ERROR(ForEachEntry(*store, [&](std::string_view key, std::string_view value) {
      return read.Add(key, value) ? progress_(kVerifying, read.bytes, written_.bytes)
                                  : absl::OkStatus();
    }));
    if (read != written_) return absl::DataLossError("it differs from what was written");
    return progress_(kVerifying, read.bytes, written_.bytes);
  }

  storage::FileSystem& files_;
  storage::DataDir& dir_;
  const backup::StoppableProgress& progress_;
  const uint64_t old_bytes_;
  std::string folder_;  // of the new store
  ContentDigest written_;
  bool omitted_any_ = false;
};

bool HoldsSegments(storage::FileSystem& files, const std::string& folder) {
  return files.Exists(absl::StrCat(folder, "/", storage::Manifest::kFileName));
}

absl::Status BuildSegmentStore(storage::FileSystem& files, storage::DataDir& dir,
                               const backup::StoppableProgress& progress) {
  StoreCopy copy(files, dir, progress);
  PINTLE_RETURN_IF_ERROR(copy.CheckSpace());
  storage::OverlayFileSystem overlay(files);
  PINTLE_ASSIGN_OR_RETURN(const auto old, LeveldbStore::Open(overlay, dir.store_folder()));
  PINTLE_ASSIGN_OR_RETURN(const ResurrectedRecords resurrected,
                          ResurrectedRecords::Find(files, dir.store_folder(), *old));
  return copy.Build(*old, resurrected);
}

}  // namespace

absl::Status Upgrade(storage::FileSystem& files, storage::DataDir& dir,
                     const backup::StoppableProgress& progress) {
  const std::string folder = dir.store_folder();
  // In format 2, a store without CURRENT is an empty or a corrupt one of LevelDB's.
  const bool is_leveldb = dir.format() == DataDirFormat::kLeveldb
                              ? !HoldsSegments(files, folder)
                              : LeveldbStore::IsIn(files, folder);
  if (!is_leveldb) return dir.SetFormat(DataDirFormat::kSegments);
  PINTLE_RETURN_IF_ERROR(BuildSegmentStore(files, dir, progress));
  PINTLE_RETURN_IF_ERROR(dir.SetFormat(DataDirFormat::kSegments));
  PINTLE_RETURN_IF_ERROR(dir.UseNewStore());
  base::LogInfo("converted the store in {} to format 3", dir.path());
  return dir.RemoveOldStores();
}

}  // namespace pintle::server::conversion
