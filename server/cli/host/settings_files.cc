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
#include "server/config/config_file.h"
#include "server/takeover/layout.h"

namespace pintle::server::cli {
namespace {

absl::Status ReplaceContents(const std::string& path, const std::string& text) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return absl::ErrnoToStatus(errno, path);
  const std::string next = path + ".next";
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(next, text));
  if (chown(next.c_str(), info.st_uid, info.st_gid) != 0 ||
      chmod(next.c_str(), info.st_mode & ALLPERMS) != 0)
    return absl::ErrnoToStatus(errno, next);
  return takeover::MoveIfPresent(*storage::MakePosixFileSystem(), next, path);
}

absl::Status PlanReplacement(const std::string& description, const std::string& name,
                             const std::string& text, Plan& plan) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(name, error);
  if (error || access(path.parent_path().c_str(), W_OK) != 0)
    return Obstacle("cannot write " + name, "Run this command as root, or as the file's owner.");
  plan.steps.push_back({description, [path, text] { return ReplaceContents(path, text); }});
  return absl::OkStatus();
}

}  // namespace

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

absl::Status PlanStartMode(const Installation& installation,
                           const std::string& initial_cluster_state, Plan& plan) {
  std::vector<std::pair<std::string, std::string>> changes;
  if (installation.config.initial_cluster_state != initial_cluster_state)
    changes.emplace_back("initial-cluster-state", initial_cluster_state);
  if (installation.config.force_new_cluster) changes.emplace_back("force-new-cluster", "");
  if (changes.empty()) return absl::OkStatus();
  const std::string& path = installation.config_file;
  const std::string wanted =
      absl::StrJoin(changes, " and ", [](std::string* out, const auto& change) {
        absl::StrAppend(out, change.first, "=", change.second.empty() ? "false" : change.second);
      });
  if (path.empty()) {
    plan.notes.push_back(absl::StrCat("Set ", wanted, " in the member's flags or variables."));
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(std::string text, base::ReadSmallFile(path));
  for (const auto& [key, value] : changes) text = WithConfigKey(text, key, value);
  Config result;
  if (!ApplyConfigText(result, text, path).ok() ||
      result.initial_cluster_state != initial_cluster_state || result.force_new_cluster) {
    return Obstacle(path + " does not have one top-level key per line, so it cannot be edited",
                    absl::StrCat("Set ", wanted, " in it, and run this command again."));
  }
  return PlanReplacement(absl::StrCat("set ", wanted, " in ", path), path, text, plan);
}

absl::Status PlanKeyringFile(const Installation& installation, const keyring::Keyring& next,
                             Plan& plan) {
  if (!installation.keyring || keyring::ToText(*installation.keyring) == keyring::ToText(next))
    return absl::OkStatus();
  const std::string names = absl::StrJoin(
      next.members, ", ", [](std::string* out, const auto& member) { *out += member.first; });
  return PlanReplacement(absl::StrCat("write ", next.member, "'s keyring ",
                                      installation.config.keyring, " with the members ", names),
                         installation.config.keyring, keyring::ToText(next), plan);
}

}  // namespace pintle::server::cli
