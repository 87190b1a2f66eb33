// Settings: the configuration of this machine's member, read as the member reads it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/config/config.h"
#include "server/keyring/keyring.h"

namespace pintle::server::operations {

// The first of these that is set counts. Then come this process's ETCD_* variables, the running
// member if `from_running_member`, the systemd unit, and /etc/pintle/pintle.yaml.
struct SettingsSource {
  std::vector<std::string> member_flags;
  std::string config_file;
  std::string keyring;
  bool from_running_member = false;  // for commands that only read: paths lead through /proc
};

struct Settings {
  Config config;
  std::optional<keyring::Keyring> keyring;
  std::string config_file;  // empty: flags or variables
  bool has_unit = false;    // pintle.service runs the member with these settings
  std::vector<std::string> arguments;
  std::vector<std::string> environment;

  // The configuration once the keyring file holds `next`.
  absl::StatusOr<Config> With(const keyring::Keyring& next) const;
};

// NOT_FOUND: this machine has no member's settings.
absl::StatusOr<Settings> LoadSettings(const SettingsSource& source);

std::vector<std::string> ProcessEnvironment();

}  // namespace pintle::server::operations
