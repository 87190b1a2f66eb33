#include "server/cli/envtest/files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace pintle::server::cli::envtest {

absl::Status ErrnoError(const std::string& what) {
  return absl::FailedPreconditionError(what + ": " + std::strerror(errno));
}

absl::Status ReplaceFile(const std::string& path, std::string_view content, mode_t mode) {
  std::string temporary = path + ".XXXXXX";
  const int file = mkstemp(temporary.data());
  if (file < 0) return ErrnoError(path);
  const bool written =
      write(file, content.data(), content.size()) == static_cast<ssize_t>(content.size()) &&
      fchmod(file, mode) == 0;
  if (close(file) == 0 && written && std::rename(temporary.c_str(), path.c_str()) == 0) {
    return absl::OkStatus();
  }
  absl::Status error = ErrnoError(path);
  unlink(temporary.c_str());
  return error;
}

}  // namespace pintle::server::cli::envtest
