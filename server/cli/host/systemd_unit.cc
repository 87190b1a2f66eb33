// In a migration, conditions on the data directory decide whether etcd's unit or its copy may
// start. So both stay enabled, and a reboot at any moment starts the right one.
#include "server/cli/host/systemd_unit.h"

#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/systemctl.h"
#include "server/cli/host/unit_launch.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/live_files.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::cli {
namespace {

constexpr char kUnits[] = "/etc/systemd/system/";
constexpr char kUnitsUntilReboot[] = "/run/systemd/system/";
constexpr char kDropIn[] = ".d/pintle.conf";
constexpr char kCopyPrefix[] = "pintle-";
constexpr char kCopyHeader[] = "# Written by pintle migrate, from:\n";

// Only root may read the copy, as it may hold secrets of a protected drop-in.
absl::Status WriteUnitFile(const std::string& path, const std::string& text) {
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  return storage::WriteDurably(*storage::MakePosixFileSystem(), path, text);
}

void RemoveUnitFile(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove(path, ignored);
}

// The program may be named through a symbolic link, such as /bin on most systems.
bool ReplaceProgram(std::string& line, const std::string& etcd, const std::string& pintle) {
  for (const absl::string_view word : absl::StrSplit(line, absl::ByAnyChar(" \t=\"'"))) {
    std::error_code ignored;
    if (word.empty() || word.front() != '/') continue;
    if (std::filesystem::weakly_canonical(std::string(word), ignored) != etcd) continue;
    line.replace(static_cast<size_t>(word.data() - line.data()), word.size(), pintle);
    return true;
  }
  return false;
}

// In a copy with another name, the specifiers of the name would mean other files.
std::string WithOriginalName(const std::string& line, const std::string& unit) {
  const std::string name = unit.substr(0, unit.rfind('.'));
  const std::string prefix = name.substr(0, name.find('@'));
  return absl::StrReplaceAll(
      line, {{"%%", "%%"}, {"%n", unit}, {"%N", name}, {"%p", prefix}, {"%P", prefix}});
}

class Systemd final : public Supervisor {
 public:
  explicit Systemd(std::string unit) : unit_(std::move(unit)) {}

  std::string name() const override { return unit_; }

  absl::StatusOr<Launch> ReadLaunch() const override {
    if (!HasSystemd()) return absl::NotFoundError("systemd does not run here");
    PINTLE_ASSIGN_OR_RETURN(
        const std::string shown,
        Systemctl({"show", absl::StrCat("--property=", kLaunchProperties), unit_}));
    return ParseUnitLaunch(shown);
  }

  absl::Status Stop() override { return Systemctl({"stop", unit_}).status(); }

  absl::Status Start() override {
    if (UnitProperty(unit_, "UnitFileState") == "disabled")
      PINTLE_RETURN_IF_ERROR(Systemctl({"enable", "--quiet", unit_}).status());
    // Earlier failures count toward systemd's start limit. A unit that is not loaded has none.
    if (UnitProperty(unit_, "ActiveState") == "failed")
      PINTLE_RETURN_IF_ERROR(Systemctl({"reset-failed", unit_}).status());
    return Systemctl({"start", "--no-block", unit_}).status();
  }

  std::string StartCommand() const override {
    return "systemctl start " + base::ShellWord(ShortName());
  }

  absl::Status CheckRuns() const override {
    const std::string state = UnitProperty(unit_, "SubState");
    const bool exited = state == "failed" || state.starts_with("auto-restart") ||
                        (state == "dead" && UnitProperty(unit_, "Job").empty());
    if (!exited) return absl::OkStatus();
    return Obstacle("the member has exited",
                    absl::StrCat("`journalctl -u ", base::ShellWord(ShortName()), "` shows why."));
  }

  std::string DescribeCopy() const override {
    return absl::StrCat("systemd will run Pintle as ", PintleUnit(), ", a copy of ", unit_);
  }
  absl::Status CheckCopy(const MemberProcess& etcd, const std::string&) const override {
    return UnitText(etcd).status();
  }

  absl::Status StartCopy(const MemberProcess& etcd, const std::string&) override {
    PINTLE_ASSIGN_OR_RETURN(const std::string text, UnitText(etcd));
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(kUnits + PintleUnit(), text));
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(
        kUnits + unit_ + kDropIn,
        absl::StrCat("[Unit]\nConditionPathExists=!", etcd.data_dir, storage::kFencePath, "\n")));
    // An automatic restart would also restart the units that require etcd.
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(kUnitsUntilReboot + unit_ + kDropIn,
                                         "[Service]\nRestartPreventExitStatus=SIGKILL\n"));
    PINTLE_RETURN_IF_ERROR(Systemctl({"daemon-reload"}).status());
    PINTLE_RETURN_IF_ERROR(Systemctl({"enable", "--quiet", PintleUnit()}).status());
    return Systemctl({"start", "--no-block", PintleUnit()}).status();
  }

  absl::Status Retire() override {
    RemoveUnitFile(kUnitsUntilReboot + unit_ + kDropIn);
    // Installers and habits still restart etcd's unit.
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(kUnits + PintleUnit() + kDropIn,
                                         absl::StrCat("[Unit]\nPartOf=", unit_, "\n")));
    PINTLE_RETURN_IF_ERROR(Systemctl({"daemon-reload"}).status());
    Systemctl({"reset-failed", unit_}).IgnoreError();
    return absl::OkStatus();
  }

  absl::Status RemoveCopy() override {
    std::error_code ignored;
    if (std::filesystem::exists(kUnits + PintleUnit(), ignored))
      PINTLE_RETURN_IF_ERROR(Systemctl({"disable", "--quiet", "--now", PintleUnit()}).status());
    RemoveUnitFile(kUnits + PintleUnit());
    RemoveUnitFile(kUnits + PintleUnit() + kDropIn);
    for (const char* units : {kUnits, kUnitsUntilReboot}) RemoveUnitFile(units + unit_ + kDropIn);
    return Systemctl({"daemon-reload"}).status();
  }

 private:
  // An instance keeps its name, for %i.
  std::string PintleUnit() const { return kCopyPrefix + unit_; }
  std::string ShortName() const { return unit_.substr(0, unit_.rfind('.')); }

  absl::StatusOr<std::string> UnitText(const MemberProcess& etcd) const {
    PINTLE_ASSIGN_OR_RETURN(const std::string original, Systemctl({"cat", unit_}));
    std::error_code ignored;
    const std::string pintle = std::filesystem::read_symlink("/proc/self/exe", ignored);
    std::string text = kCopyHeader;
    bool replaced = false;
    bool in_command = false;
    for (const absl::string_view part : absl::StrSplit(original, '\n')) {
      std::string line(absl::StripAsciiWhitespace(part));
      if (line.starts_with("Alias=") || line.starts_with("ConditionPathExists=!" + etcd.data_dir) ||
          line == "RestartPreventExitStatus=SIGKILL")
        continue;
      if (line.starts_with("ExecStart=")) {
        in_command = true;
        replaced = false;  // a drop-in's command takes the place of earlier ones
      }
      if (in_command && !replaced) replaced = ReplaceProgram(line, etcd.Program(), pintle);
      in_command = in_command && line.ends_with('\\');
      absl::StrAppend(&text, WithOriginalName(line, unit_), "\n");
    }
    if (!replaced) {
      return absl::FailedPreconditionError(
          absl::StrCat("ExecStart of ", unit_, " does not name ", etcd.Program(),
                       ". Use --no-service, and start Pintle yourself"));
    }
    return text + absl::StrFormat(
                      "[Unit]\nDescription=Pintle, in place of %2$s\n"
                      "ConditionPathExists=|%1$s/pintle\nConditionPathExists=|%1$s%3$s\n"
                      "[Service]\nTimeoutStartSec=infinity\nRestart=on-failure\n"
                      "[Install]\nWantedBy=multi-user.target\n",
                      etcd.data_dir, unit_, takeover::kDirectory);
  }

  const std::string unit_;
};

}  // namespace

SupervisorPtr SystemdUnit(std::string unit) { return std::make_shared<Systemd>(std::move(unit)); }

std::string UnitOf(const MemberProcess& process) {
  const std::string cgroups = HasSystemd() ? process.Cgroup() : "";
  for (const absl::string_view line : absl::StrSplit(cgroups, '\n')) {
    std::string unit(line.substr(line.rfind('/') + 1));
    if (unit.ends_with(".service") && UnitProperty(unit, "MainPID") == absl::StrCat(process.pid))
      return unit;
  }
  return "";
}

std::vector<std::string> CopiedUnits() {
  const auto files = storage::MakePosixFileSystem();
  std::vector<std::string> names = files->List(kUnits).value_or(std::vector<std::string>());
  std::erase_if(names, [&files](const std::string& name) {
    return !name.starts_with(kCopyPrefix) ||
           !files->ReadWhole(kUnits + name).value_or("").starts_with(kCopyHeader);
  });
  return names;
}

}  // namespace pintle::server::cli
