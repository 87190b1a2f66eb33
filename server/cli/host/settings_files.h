// Changes to the configuration file and to the join record. A file is replaced atomically.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/installation.h"
#include "server/process/config/join_record.h"

namespace pintle::server::cli {

// `text` with the top-level `key` set to `value`, or removed if `value` is empty.
std::string WithConfigKey(const std::string& text, const std::string& key,
                          const std::string& value);

// An existing file keeps its owner and its mode. A new one is for the member's user alone.
absl::Status WriteSettingsFile(const Installation& installation, const std::string& path,
                               const std::string& text);

// Adds the step that drops force-new-cluster, if it is set. Without a configuration file, it adds a
// note. An error if the file cannot be changed line by line.
absl::Status PlanUnforcedStart(const Installation& installation, Plan& plan);

// Adds the step that writes GrownMarkerPath, if the keyring needs it.
void PlanGrownMarker(const Installation& installation, Plan& plan);

// A record of this name and these hosts.
JoinRecord RecordOf(const Installation& installation, const std::string& name,
                    const std::vector<std::string>& hosts);
absl::Status WriteJoinRecord(const Installation& installation, const JoinRecord& record);

}  // namespace pintle::server::cli
