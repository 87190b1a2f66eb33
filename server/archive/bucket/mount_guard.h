// MountGuard: keeps a directory archive from being used while its file system is not mounted.
// Writes would go to the disk underneath, and reads would find an empty or outdated archive.
//
// A mount is expected if /etc/fstab lists it, or if the member has written to the archive on it
// before. Every call reads the mount table, and blocks. Any thread.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace pintle::server::archive {

class MountGuard {
 public:
  // `data_dir`: of the member that writes to `root`, or empty.
  MountGuard(const std::string& root, std::string data_dir);

  // FAILED_PRECONDITION: an expected mount at or above the directory is missing.
  absl::Status Check() const;
  // Expects the directory's present mount from now on, also after a restart.
  absl::Status Remember() const;

 private:
  std::string NotePath() const;
  // Empty: there is no note, or it is about another directory.
  std::string RememberedMount() const;

  const std::string root_;
  const std::string data_dir_;
};

}  // namespace pintle::server::archive
