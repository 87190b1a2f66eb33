#include "server/process/startup/proc.h"

#include <filesystem>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/small_file.h"

namespace pintle::server {
namespace {

std::string WithFinalSlash(const std::string& path) {
  return path.ends_with('/') ? path : path + "/";
}

}  // namespace

std::string ProcPath(pid_t pid, const char* name) { return absl::StrCat("/proc/", pid, "/", name); }

std::string ProcText(pid_t pid, const char* name) { return base::ReadOrEmpty(ProcPath(pid, name)); }

std::vector<std::string> ProcList(pid_t pid, const char* name) {
  std::vector<std::string> items = absl::StrSplit(ProcText(pid, name), '\0');
  items.pop_back();  // each item ends in a separator
  return items;
}

std::string LinkTarget(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::read_symlink(path, ignored);
}

std::vector<int> NumbersIn(const std::string& directory) {
  std::vector<int> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (int number = 0; absl::SimpleAtoi(entry->path().filename().string(), &number))
      numbers.push_back(number);
  }
  return numbers;
}

std::vector<Mount> MountsOf(pid_t pid) {
  constexpr size_t kDevice = 2, kRoot = 3, kMountPoint = 4;  // proc_pid_mountinfo(5)
  const std::vector<std::string> lines = absl::StrSplit(ProcText(pid, "mountinfo"), '\n');
  std::vector<Mount> mounts;
  for (const std::string& line : lines) {
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    Mount mount;
    if (fields.size() <= kMountPoint ||
        !absl::CUnescape(WithFinalSlash(fields[kRoot]), &mount.source.path) ||
        !absl::CUnescape(WithFinalSlash(fields[kMountPoint]), &mount.point))
      continue;
    mount.source.device = fields[kDevice];
    mounts.push_back(std::move(mount));
  }
  return mounts;
}

std::optional<DevicePath> DevicePathOf(pid_t pid, const std::string& path) {
  const std::string directory = WithFinalSlash(path);
  std::optional<DevicePath> found;
  size_t longest = 0;
  for (const Mount& mount : MountsOf(pid)) {
    if (mount.point.size() < longest || !directory.starts_with(mount.point)) continue;
    longest = mount.point.size();
    found = {mount.source.device, mount.source.path + directory.substr(longest)};
  }
  return found;
}

}  // namespace pintle::server
