#include "server/cli/envtest/assets.h"

#include <unistd.h>

#include <filesystem>
#include <functional>
#include <sstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/shell_word.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "server/cli/command/context.h"
#include "server/cli/core/report.h"
#include "server/cli/envtest/apiserver_program.h"
#include "server/cli/envtest/files.h"
#include "server/process/config/config.h"

namespace pintle::server::cli::envtest {
namespace {

namespace fs = std::filesystem;

constexpr char kScriptHeader[] = "#!/bin/sh\n# Written by pintle envtest.\n";

absl::StatusOr<fs::path> DefaultDirectory(const std::string& binary) {
  fs::path cache = VariableOrEmpty("XDG_CACHE_HOME");
  if (!cache.is_absolute()) cache = fs::path(VariableOrEmpty("HOME")) / ".cache";
  if (!cache.is_absolute()) {
    return absl::FailedPreconditionError("neither XDG_CACHE_HOME nor HOME is set: use --dir");
  }
  return cache / "pintle" / absl::StrCat("envtest-", absl::Hex(std::hash<std::string>()(binary)));
}

absl::Status WriteScript(const fs::path& path, const std::string& binary,
                         void (*print_help)(std::ostream&)) {
  std::error_code error;
  if (fs::exists(path, error) && !base::ReadOrEmpty(path).starts_with(kScriptHeader)) {
    return absl::FailedPreconditionError(
        absl::StrCat(path.string(), " is another program: choose another --dir"));
  }
  // envtest runs each program with --help first; the shell responds faster than the binary loads.
  std::ostringstream help;
  print_help(help);
  std::string script =
      absl::StrCat(kScriptHeader, "if [ \"$*\" != --help ]; then\n  exec ", base::ShellWord(binary),
                   " envtest ", path.filename().string(), " \"$@\"\nfi\nprintf '%s\\n'");
  std::istringstream lines(help.str());
  for (std::string line; std::getline(lines, line);) script += " \\\n  " + base::ShellWord(line);
  script += "\n";
  if (base::ReadOrEmpty(path) != script) Report()["changed"] = true;
  return ReplaceFile(path, script, 0755);
}

// Best effort: few suites run kubectl.
void LinkKubectl(const fs::path& link) {
  std::error_code error;
  if (fs::exists(link, error)) return;
  for (const auto entry : absl::StrSplit(VariableOrEmpty("PATH"), ':', absl::SkipEmpty())) {
    const fs::path kubectl = fs::absolute(fs::path(std::string(entry)) / "kubectl", error);
    if (access(kubectl.c_str(), X_OK) != 0) continue;
    if (!fs::exists(link, error)) fs::remove(link, error);  // a dangling link
    fs::create_symlink(kubectl, link, error);
    return;
  }
}

}  // namespace

absl::StatusOr<std::string> WriteAssets(const std::string& directory) {
  std::error_code error;
  const std::string binary = fs::read_symlink("/proc/self/exe", error);
  if (error) return absl::FailedPreconditionError("/proc/self/exe: " + error.message());
  fs::path path = directory;
  if (directory.empty()) {
    PINTLE_ASSIGN_OR_RETURN(path, DefaultDirectory(binary));
  }
  fs::create_directories(path, error);
  if (error) return absl::FailedPreconditionError(path.string() + ": " + error.message());
  PINTLE_RETURN_IF_ERROR(WriteScript(path / "etcd", binary, PrintHelp));
  PINTLE_RETURN_IF_ERROR(WriteScript(path / "kube-apiserver", binary, PrintApiServerHelp));
  LinkKubectl(path / "kubectl");
  // go test runs each package in its own directory.
  return fs::absolute(path, error).string();
}

}  // namespace pintle::server::cli::envtest
