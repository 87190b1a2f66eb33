#include "server/cli/backup/pruning.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/bucket/directory_bucket.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/convert/backup/etcd_schema.h"

namespace pintle::server::cli {
namespace {

class FileOfBytes final : public storage::File {
 public:
  explicit FileOfBytes(archive::ByteSource bytes) : bytes_(std::move(bytes)) {}

  absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size, char* out) const override {
    if (offset >= bytes_.size) return 0;
    PINTLE_ASSIGN_OR_RETURN(const std::string range,
                            bytes_.read(offset, std::min<uint64_t>(size, bytes_.size - offset)));
    return range.copy(out, size);
  }
  absl::StatusOr<uint64_t> Size() const override { return bytes_.size; }
  absl::Status WriteAt(uint64_t /*offset*/, std::span<const std::string_view> /*pieces*/) override {
    return ReadOnly();
  }
  absl::Status Truncate(uint64_t /*size*/) override { return ReadOnly(); }
  absl::Status Sync() override { return ReadOnly(); }

 private:
  static absl::Status ReadOnly() { return absl::FailedPreconditionError("it is open for reading"); }

  const archive::ByteSource bytes_;
};

class StampedFiles {
 public:
  StampedFiles(const BackupPlace& place, bool dry_run) : place_(place), dry_run_(dry_run) {
    if (bucket_ == nullptr) bucket_ = archive::MakeDirectoryBucket(place.directory, "");
  }

  // Newest first, without the place's own.
  absl::StatusOr<std::vector<std::string>> List(std::string_view suffix) const {
    PINTLE_ASSIGN_OR_RETURN(const archive::Listing listing, bucket_->List(""));
    std::vector<std::string> names;
    for (const auto& [name, bytes] : listing.files) {
      if (name.ends_with(suffix) && name != place_.name &&
          BackupPlace::IsStampedName(name.substr(0, name.size() - suffix.size())))
        names.push_back(name);
    }
    std::ranges::sort(names, std::greater());
    return names;
  }

  absl::Status Delete(const std::string& name) const {
    PINTLE_RETURN_IF_ERROR(place_.CheckNotInterrupted());
    if (!dry_run_) PINTLE_RETURN_IF_ERROR(bucket_->Remove(name));
    if (!dry_run_) Report()["changed"] = true;
    Report()[dry_run_ ? "wouldDelete" : "deleted"].push_back(place_.directory + name);
    Say((dry_run_ ? "Dry run: would delete " : "Deleted ") + place_.directory + name);
    return absl::OkStatus();
  }

 private:
  const BackupPlace& place_;
  const bool dry_run_;
  std::shared_ptr<archive::Bucket> bucket_ = place_.s3;
};

}  // namespace

absl::StatusOr<std::optional<BackupLineage>> LineageOfBackup(const BackupPlace& place,
                                                             const std::string& name) {
  PINTLE_ASSIGN_OR_RETURN(const archive::ByteSource bytes, place.Open(name));
  const FileOfBytes file(bytes);
  PINTLE_ASSIGN_OR_RETURN(const auto database, backup::BoltReader::Open(file, bytes.size));
  PINTLE_ASSIGN_OR_RETURN(const auto origin, backup::ReadOrigin(*database));
  if (!origin) return std::nullopt;
  BackupLineage lineage{*origin};
  PINTLE_RETURN_IF_ERROR(database->ForEach(backup::kMetaBucket, [&](auto key, auto value) {
    if (key == backup::kConsistentIndexName)
      lineage.index = backup::ParseBigEndian64(value).value_or(0);
    return absl::OkStatus();
  }));
  return lineage;
}

absl::Status KeepNewest(
    const BackupPlace& place, size_t count, bool dry_run,
    absl::FunctionRef<absl::StatusOr<std::optional<BackupLineage>>()> own_lineage) {
  const StampedFiles files(place, dry_run);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(""));
  if (names.size() < count) return absl::OkStatus();
  const absl::StatusOr<std::optional<BackupLineage>> own = own_lineage();
  if (absl::IsNotFound(own.status())) return absl::OkStatus();  // a later run has pruned already
  if (!own.ok()) {
    return absl::Status(own.status().code(),
                        absl::StrCat("no older backup was deleted: ", own.status().message()));
  }
  if (!*own) {
    Warn("no older backup was deleted, since etcd's backups do not say whose they are");
    return absl::OkStatus();
  }
  BackupRetention retention(place.name, **own, count);
  size_t foreign = 0;
  for (const std::string& name : names) {
    PINTLE_RETURN_IF_ERROR(place.CheckNotInterrupted());
    const absl::StatusOr<std::optional<BackupLineage>> other = LineageOfBackup(place, name);
    if (!other.ok()) {
      if (!absl::IsNotFound(other.status()))
        Warn(absl::StrCat(name, " is kept, since it cannot be read: ", other.status().message()));
      continue;
    }
    const BackupRetention::Fate fate = retention.DecideNext(name, *other);
    if (fate == BackupRetention::Fate::kForeign) ++foreign;
    if (fate == BackupRetention::Fate::kDeleted) PINTLE_RETURN_IF_ERROR(files.Delete(name));
  }
  if (foreign > 0)
    Say(absl::StrCat("Backups of other clusters or earlier histories are kept: ", foreign));
  return absl::OkStatus();
}

absl::Status DeleteAbandonedParts(const BackupPlace& place, bool dry_run) {
  const StampedFiles files(place, dry_run);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(".part"));
  for (const std::string& name : names) {
    if (name < place.name && !IsBeingWritten(place.directory + name))
      PINTLE_RETURN_IF_ERROR(files.Delete(name));
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
