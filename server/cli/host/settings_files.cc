#include "server/cli/host/settings_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/private_file.h"
#include "server/cli/host/data_files.h"
#include "server/convert/takeover/layout.h"
#include "server/process/config/config_file.h"
#include "server/process/config/keyring_config.h"
#include "server/process/startup/grown_marker.h"

namespace pintle::server::cli {

absl::Status WriteSettingsFile(const Installation& installation, const std::string& path,
                               const std::string& text) {
  std::error_code error;
  const std::string target = std::filesystem::weakly_canonical(path, error);
  const std::string next = target + ".next";
  if (error) return absl::ErrnoToStatus(error.value(), path);
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(next, text));
  if (struct stat info{}; stat(target.c_str(), &info) != 0) {
    PINTLE_RETURN_IF_ERROR(GiveToMember(installation, next));
  } else if (chown(next.c_str(), info.st_uid, info.st_gid) != 0 ||
             chmod(next.c_str(), info.st_mode & ALLPERMS) != 0) {
    return absl::ErrnoToStatus(errno, next);
  }
  return takeover::MoveIfPresent(*storage::MakePosixFileSystem(), next, target);
}

std::string WithConfigKey(const std::string& text, const std::string& key,
                          const std::string& value) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (lines.back().empty()) lines.pop_back();
  std::erase_if(lines, [&](const std::string& line) {
    std::string written = line.substr(0, line.find(':'));
    std::erase_if(written, [](char c) { return c == '"' || c == '\''; });
    return absl::EqualsIgnoreCase(absl::StripTrailingAsciiWhitespace(written), key);
  });
  if (!value.empty())
    lines.push_back(absl::StrCat(key, ": ", value, absl::StrContains(text, "\r\n") ? "\r" : ""));
  return absl::StrJoin(lines, "\n") + "\n";
}

absl::Status PlanUnforcedStart(const Installation& installation, Plan& plan) {
  if (!installation.config.force_new_cluster) return absl::OkStatus();
  const std::string& path = installation.config_file;
  if (path.empty()) {
    plan.notes.emplace_back("Set force-new-cluster=false in the member's flags or variables.");
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(std::string text, base::ReadSmallFile(path));
  text = WithConfigKey(text, "force-new-cluster", "");
  Config result;
  if (!ApplyConfigText(result, text, path).ok() || result.force_new_cluster) {
    return Obstacle(path + " does not have one top-level key per line, so it cannot be edited",
                    "Remove force-new-cluster from it, and run this command again.");
  }
  PINTLE_RETURN_IF_ERROR(CheckWritable(storage::ParentOf(storage::AbsolutePath(path))));
  plan.steps.push_back({"remove force-new-cluster from " + path, [&installation, path, text] {
                          return WriteSettingsFile(installation, path, text);
                        }});
  return absl::OkStatus();
}

void PlanGrownMarker(const Installation& installation, Plan& plan) {
  const std::string path = GrownMarkerPath(installation.config);
  if (!installation.keyring || installation.keyring->members.size() != 1 ||
      !installation.config.implied.peers || access(path.c_str(), F_OK) == 0)
    return;
  plan.steps.push_back(
      {absl::StrCat("write ", path, ", so that the keyring founds no second cluster"),
       [&installation, path] {
         return WriteSettingsFile(installation, path, GrownMarkerText(installation.config));
       }});
}

JoinRecord RecordOf(const Installation& installation, const std::string& name,
                    const std::vector<std::string>& hosts) {
  JoinRecord record{.name = name, .hosts = hosts};
  if (installation.keyring && installation.keyring->members.contains(name))
    record.listed_host = installation.keyring->HostsOf(name).front();
  return record;
}

absl::Status WriteJoinRecord(const Installation& installation, const JoinRecord& record) {
  const auto files = storage::MakePosixFileSystem();
  const std::string path = JoinRecordPath(installation.config);
  PINTLE_RETURN_IF_ERROR(CreateDirectories(installation));
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(*files, storage::ParentOf(path)));
  PINTLE_RETURN_IF_ERROR(GiveToMember(installation, storage::ParentOf(path)));
  return WriteSettingsFile(installation, path, ToText(record));
}

}  // namespace pintle::server::cli
