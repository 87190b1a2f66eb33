#include "net/tls/private_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "net/io/concat.h"

namespace pintle::net {
namespace {

absl::Status Failed(const std::string& path, std::string_view what) {
  return absl::FailedPreconditionError(Concat(path, ": ", what, ": ", std::strerror(errno)));
}

}  // namespace

absl::Status WritePrivately(const std::string& path, std::string_view text) {
  const std::string scratch = path + ".new";
  const int file = open(scratch.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return Failed(scratch, "open");
  const bool whole = write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                     fsync(file) == 0;
  close(file);
  if (whole && rename(scratch.c_str(), path.c_str()) == 0) return absl::OkStatus();
  absl::Status failed = whole ? Failed(path, "rename") : Failed(scratch, "write");
  unlink(scratch.c_str());
  return failed;
}

}  // namespace pintle::net
