#include "server/cli/backup/backup_place.h"

#include <fnmatch.h>

#include <algorithm>
#include <functional>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/archive/bucket/directory_bucket.h"
#include "server/backup/backup_file.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {

absl::StatusOr<BackupPlace> BackupPlace::Of(const std::string& text, PastOptions past) {
  const bool is_s3 = text.starts_with("s3://");
  if (!is_s3 && text.find("://") != std::string::npos)
    return past.context.UsageError("a backup's URL must begin with s3://");
  if (!is_s3 && !past.source.credentials_file.empty())
    return past.context.UsageError("--archive-credentials-file needs an s3:// URL");
  std::string path = is_s3 ? text.substr(0, text.find('?')) : text;
  const std::string query = text.substr(path.size());
  if (is_s3 && std::ranges::count(path, '/') == 2) path += '/';  // only a bucket
  const bool is_stamped = path.ends_with('/');
  if (is_stamped)
    path += absl::FormatTime("pintle-%Y%m%dT%H%M%SZ.db", absl::Now(), absl::UTCTimeZone());
  const size_t name = path.rfind('/') + 1;
  BackupPlace place{path + query, path.substr(0, name), path.substr(name), is_stamped};
  if (!is_s3) return place;
  past.source.from = place.directory + query;
  PINTLE_RETURN_IF_ERROR(CompleteSource(past).status());
  PINTLE_ASSIGN_OR_RETURN(place.s3, archive::OpenS3Bucket(LocationOf(past.source)));
  return place;
}

absl::StatusOr<std::string> BackupPlace::Fetch(std::unique_ptr<Scratch>& scratch) const {
  if (s3 == nullptr) return text;
  PINTLE_ASSIGN_OR_RETURN(scratch, Scratch::Create());
  const std::string path = scratch->PathOf("backup.db");
  PINTLE_RETURN_IF_ERROR(backup::WriteWholeFile(scratch->files(), path, [&](storage::File& file) {
    return s3->GetInParts(name, [&](uint64_t offset, std::string_view bytes) {
      return file.WriteAt(offset, std::span(&bytes, 1));
    });
  }));
  return path;
}

absl::Status BackupPlace::CheckNotInterrupted() const {
  return s3 != nullptr && Interrupted() ? absl::CancelledError("interrupted") : absl::OkStatus();
}

absl::Status BackupPlace::KeepNewest(size_t count, bool dry_run, const std::string& suffix) const {
  const std::string pattern =
      "pintle-[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z.db" + suffix;
  std::shared_ptr<archive::Bucket> bucket = s3;
  if (bucket == nullptr) bucket = archive::MakeDirectoryBucket(directory, "");
  PINTLE_ASSIGN_OR_RETURN(archive::Listing listing, bucket->List(""));
  std::ranges::sort(listing.files, std::greater(), &archive::Listing::File::name);
  size_t kept = 1;
  for (const auto& [other, bytes] : listing.files) {
    if (fnmatch(pattern.c_str(), other.c_str(), 0) != 0 || other == name) continue;
    if (++kept <= count || other > name) continue;
    PINTLE_RETURN_IF_ERROR(CheckNotInterrupted());
    if (!dry_run) PINTLE_RETURN_IF_ERROR(bucket->Remove(other));
    if (!dry_run) Report()["changed"] = true;
    Report()[dry_run ? "wouldDelete" : "deleted"].push_back(directory + other);
    Say((dry_run ? "Dry run: would delete " : "Deleted ") + directory + other);
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
