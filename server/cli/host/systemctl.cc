#include "server/cli/host/systemctl.h"

#include <unistd.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/subprocess.h"

namespace pintle::server::cli {

bool HasSystemd() { return access("/run/systemd/system", F_OK) == 0; }

absl::StatusOr<std::string> Systemctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "systemctl");
  absl::StatusOr<std::string> output =
      base::RunProgram({.arguments = arguments, .is_interactive = true});
  if (!absl::IsFailedPrecondition(output.status())) return output;
  return absl::FailedPreconditionError(absl::StrJoin(arguments, " ") + " failed");
}

std::string UnitProperty(const std::string& unit, const std::string& name) {
  std::string value = Systemctl({"show", "--value", "--property=" + name, unit}).value_or("");
  absl::StripAsciiWhitespace(&value);
  return value;
}

}  // namespace pintle::server::cli
