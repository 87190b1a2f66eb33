// Changes to the configuration file and the keyring. A file is replaced atomically, and keeps its
// owner, its mode and its comments.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

// `text` with the top-level `key` set to `value`, or removed if `value` is empty.
std::string WithConfigKey(const std::string& text, const std::string& key,
                          const std::string& value);

// Adds the step that sets initial-cluster-state and drops force-new-cluster, if needed. Without a
// configuration file, it adds a note. An error if the file cannot be changed line by line.
absl::Status PlanStartMode(const Installation& installation,
                           const std::string& initial_cluster_state, Plan& plan);

// Adds the step that writes `next`, if it differs.
absl::Status PlanKeyringFile(const Installation& installation, const keyring::Keyring& next,
                             Plan& plan);

}  // namespace pintle::server::cli
