#include "server/cli/host/systemctl.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {

bool HasSystemd() { return access("/run/systemd/system", F_OK) == 0; }

absl::StatusOr<std::string> Systemctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "systemctl");
  std::vector<char*> pointers(arguments.size() + 1);
  for (size_t i = 0; i < arguments.size(); ++i) pointers[i] = arguments[i].data();
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "pipe");
  const storage::Descriptor output(ends[0]);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  pid_t child = 0;
  const int error = posix_spawnp(&child, "systemctl", &actions, nullptr, pointers.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  close(ends[1]);
  if (error != 0) return absl::ErrnoToStatus(error, "systemctl");
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t size = 0; (size = read(output.get(), buffer.data(), buffer.size())) > 0;)
    text.append(buffer.data(), static_cast<size_t>(size));
  int status = 0;
  if (waitpid(child, &status, 0) == child && status == 0) return text;
  return absl::FailedPreconditionError(absl::StrJoin(arguments, " ") + " failed");
}

std::string UnitProperty(const std::string& unit, const std::string& name) {
  std::string value = Systemctl({"show", "--value", "--property=" + name, unit}).value_or("");
  absl::StripAsciiWhitespace(&value);
  return value;
}

}  // namespace pintle::server::cli
