// BackupPlace: where `pintle snapshot` puts or finds a backup: a file, the standard output or an
// S3 object. Blocks.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/bucket/s3_bucket.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/scratch.h"

namespace pintle::server::cli {

struct BackupPlace {
  // A path or a prefix that ends in '/' gets a name with the current time. `past` has the
  // credentials.
  static absl::StatusOr<BackupPlace> Of(const std::string& text, PastOptions past);

  bool is_output() const { return text == "-" || text == "/dev/stdout"; }
  // The path of the file, or of a copy of the object in `scratch`. NOT_FOUND: there is no such
  // object.
  absl::StatusOr<std::string> Fetch(std::unique_ptr<Scratch>& scratch) const;
  // Only S3 defers a signal, so that an upload can remove its parts.
  absl::Status CheckNotInterrupted() const;
  // Deletes the oldest time-stamped backups, with `suffix`, until `count` remain with this one.
  // Newer ones count but stay, since an overlapping run relies on its own.
  absl::Status KeepNewest(size_t count, bool dry_run, const std::string& suffix = "") const;

  std::string text;       // the whole path or URL
  std::string directory;  // with a final slash, or empty
  std::string name;
  bool is_stamped = false;
  std::shared_ptr<archive::ObjectBucket> s3{};  // at `directory`
};

// With several clients, it takes the first that returns a backup, and prefers those that are up to
// date. `keep`: 0 keeps all. A dry run checks the member and the place, and describes the backup.
absl::Status SaveBackup(std::vector<std::shared_ptr<Client>> clients, const BackupPlace& place,
                        size_t keep, RunOptions options);

}  // namespace pintle::server::cli
