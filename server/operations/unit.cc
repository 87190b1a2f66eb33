#include "server/operations/unit.h"

#include <filesystem>
#include <fstream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "server/migration/systemctl.h"

namespace pintle::server::operations {
namespace {

constexpr char kUnit[] = "pintle.service";
constexpr char kEnvironmentFile[] = "/etc/default/pintle";

std::string UnitProperty(const std::string& name) {
  std::string value =
      migration::Systemctl({"show", "--value", "--property=" + name, kUnit}).value_or("");
  absl::StripAsciiWhitespace(&value);
  return value;
}

void AddEnvironmentFile(std::vector<std::string>& variables) {
  std::ifstream file(kEnvironmentFile);
  for (std::string line; std::getline(file, line);) {
    absl::StripAsciiWhitespace(&line);
    const size_t equals = line.find('=');
    if (!line.starts_with("ETCD_") || equals == std::string::npos) continue;
    std::string value = line.substr(equals + 1);
    if (value.size() >= 2 && (value[0] == '"' || value[0] == '\'') && value.back() == value[0])
      value = value.substr(1, value.size() - 2);
    variables.push_back(line.substr(0, equals + 1) + value);
  }
}

}  // namespace

std::optional<std::vector<std::string>> UnitEnvironment() {
  std::error_code ignored;
  if (!std::filesystem::exists("/run/systemd/system", ignored) ||
      UnitProperty("LoadState") != "loaded")
    return std::nullopt;
  std::vector<std::string> variables =
      absl::StrSplit(UnitProperty("Environment"), ' ', absl::SkipEmpty());
  AddEnvironmentFile(variables);
  return variables;
}

Step StopUnit() {
  return {"stop pintle.service", [] { return migration::Systemctl({"stop", kUnit}).status(); }};
}

Step StartUnit() {
  return {"enable and start pintle.service", [] {
            PINTLE_RETURN_IF_ERROR(migration::Systemctl({"enable", "--quiet", kUnit}).status());
            // Earlier failures count toward systemd's start limit.
            PINTLE_RETURN_IF_ERROR(migration::Systemctl({"reset-failed", kUnit}).status());
            return migration::Systemctl({"start", "--no-block", kUnit}).status();
          }};
}

absl::Status CheckUnitRuns() {
  const std::string state = UnitProperty("SubState");
  const bool exited = state == "failed" || state.starts_with("auto-restart") ||
                      (state == "dead" && UnitProperty("Job").empty());
  if (!exited) return absl::OkStatus();
  return Obstacle("the member has exited", "`journalctl -u pintle` shows why.");
}

}  // namespace pintle::server::operations
