#include "server/cli/host/proc.h"

#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/small_file.h"

namespace pintle::server::cli {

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

}  // namespace pintle::server::cli
