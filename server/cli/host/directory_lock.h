// DirectoryLock: keeps two commands from replacing one member's data at once, since each would
// remove the other's staged files as leftovers. It creates no file, and members ignore it.
#pragma once

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <string>

#include "absl/status/status.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {

class DirectoryLock {
 public:
  // Does nothing if it is held already, or if the directory is missing or supports no locks.
  absl::Status Take(const std::string& directory) {
    if (!held_.valid())
      held_ = storage::Descriptor(open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!held_.valid() || flock(held_.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
      return absl::OkStatus();
    return absl::FailedPreconditionError("another command is working in " + directory +
                                         ": wait until it has ended");
  }

 private:
  storage::Descriptor held_;
};

}  // namespace pintle::server::cli
