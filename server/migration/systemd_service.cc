// Pintle gets a copy of etcd's unit. Conditions on the data directory decide which of the two may
// start, so both stay enabled, and a reboot at any moment starts the right one.
#include <filesystem>
#include <fstream>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "server/backup/guard_file.h"
#include "server/migration/directory.h"
#include "server/migration/service.h"
#include "server/migration/systemctl.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::migration {
namespace {

constexpr char kUnits[] = "/etc/systemd/system/";
constexpr char kUnitsUntilReboot[] = "/run/systemd/system/";
constexpr char kDropIn[] = ".d/pintle.conf";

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

class Systemd final : public Service {
 public:
  explicit Systemd(std::string unit) : etcd_unit_(std::move(unit)) {}

  std::string name() const override { return etcd_unit_; }
  std::string Plan() const override {
    return absl::StrCat("systemd will run Pintle as ", PintleUnit(), ", a copy of ", etcd_unit_);
  }
  absl::Status Check(const MemberProcess& etcd) const override { return UnitText(etcd).status(); }

  absl::Status StartPintle(const MemberProcess& etcd) override {
    PINTLE_ASSIGN_OR_RETURN(const std::string text, UnitText(etcd));
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(kUnits + PintleUnit(), text));
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(
        kUnits + etcd_unit_ + kDropIn, absl::StrCat("[Unit]\nConditionPathExists=!", etcd.data_dir,
                                                    backup::kMigratedGuard, "\n")));
    // An automatic restart would also restart the units that require etcd.
    PINTLE_RETURN_IF_ERROR(WriteUnitFile(kUnitsUntilReboot + etcd_unit_ + kDropIn,
                                         "[Service]\nRestartPreventExitStatus=SIGKILL\n"));
    PINTLE_RETURN_IF_ERROR(Systemctl({"daemon-reload"}).status());
    PINTLE_RETURN_IF_ERROR(Systemctl({"enable", "--quiet", PintleUnit()}).status());
    return Systemctl({"start", "--no-block", PintleUnit()}).status();
  }

  absl::Status RetireEtcd() override {
    RemoveUnitFile(kUnitsUntilReboot + etcd_unit_ + kDropIn);
    PINTLE_RETURN_IF_ERROR(Systemctl({"daemon-reload"}).status());
    Systemctl({"reset-failed", etcd_unit_}).IgnoreError();
    return absl::OkStatus();
  }

  absl::Status RemovePintle() override {
    std::error_code ignored;
    if (std::filesystem::exists(kUnits + PintleUnit(), ignored))
      PINTLE_RETURN_IF_ERROR(Systemctl({"disable", "--quiet", "--now", PintleUnit()}).status());
    RemoveUnitFile(kUnits + PintleUnit());
    for (const char* units : {kUnits, kUnitsUntilReboot})
      RemoveUnitFile(units + etcd_unit_ + kDropIn);
    return Systemctl({"daemon-reload"}).status();
  }

 private:
  // An instance keeps its name, for %i.
  std::string PintleUnit() const { return "pintle-" + etcd_unit_; }

  absl::StatusOr<std::string> UnitText(const MemberProcess& etcd) const {
    PINTLE_ASSIGN_OR_RETURN(const std::string original, Systemctl({"cat", etcd_unit_}));
    std::error_code ignored;
    const std::string pintle = std::filesystem::read_symlink("/proc/self/exe", ignored);
    std::string text = "# Written by pintle migrate, from:\n";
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
      absl::StrAppend(&text, line, "\n");
    }
    if (!replaced) {
      return absl::FailedPreconditionError(
          absl::StrCat("ExecStart of ", etcd_unit_, " does not name ", etcd.Program(),
                       ". Use --no-service, and start Pintle yourself"));
    }
    return text + absl::StrFormat(
                      "[Unit]\nDescription=Pintle, in place of %2$s\n"
                      "ConditionPathExists=|%1$s/pintle\nConditionPathExists=|%1$s%3$s\n"
                      "[Service]\nTimeoutStartSec=infinity\nRestart=on-failure\n"
                      "[Install]\nWantedBy=multi-user.target\n",
                      etcd.data_dir, etcd_unit_, kDirectory);
  }

  const std::string etcd_unit_;
};

}  // namespace

std::string SystemdUnitOf(const MemberProcess& process) {
  const std::string cgroups = process.Cgroup();
  for (const absl::string_view line : absl::StrSplit(cgroups, '\n')) {
    std::string unit(line.substr(line.rfind('/') + 1));
    if (!unit.ends_with(".service")) continue;
    const absl::StatusOr<std::string> main =
        Systemctl({"show", "--value", "--property=MainPID", unit});
    if (main.ok() && *main == absl::StrCat(process.pid, "\n")) return unit;
  }
  return "";
}

std::unique_ptr<Service> SystemdService(std::string unit) {
  return std::make_unique<Systemd>(std::move(unit));
}

}  // namespace pintle::server::migration
