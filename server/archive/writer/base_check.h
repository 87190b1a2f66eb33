// BaseCheck: finds out, with a few requests at a time, whether a base can be restored. It lists the
// pieces once an hour, and reads each of them once. One thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/names.h"

namespace pintle::server::archive {

class BaseCheck {
 public:
  explicit BaseCheck(const ArchiveFiles& files) : files_(files) {}

  // `now` is monotonic. Without `reads_on`, only the first piece is read. An error calls for
  // a new base. DATA_LOSS: this one is corrupt. UNAVAILABLE: several steps have failed to read it.
  absl::Status Step(const std::string& series, const FileName& base, absl::Time now, bool reads_on);

 private:
  absl::Status Read(const std::string& series, const FileName& base, absl::Time now, bool reads_on);
  absl::Status CheckFile(const std::string& series, const FileName& base);

  const ArchiveFiles& files_;
  std::string path_;
  absl::Time next_listing_;
  int failures_ = 0;
  uint64_t pieces_ = 0;
  uint64_t pieces_read_ = 0;
};

}  // namespace pintle::server::archive
