// The writes that only this machine's data has. A procedure that sets the data aside says so first,
// and saves them as a backup.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/client/connector.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/installation.h"
#include "server/health/own_data.h"

namespace pintle::server::cli {

using health::Successor;

// For health::WritesAfterLatest. `where`: a member's name, or "this machine".
Loss LossOfLatest(const std::string& where, int64_t writes);

// As of the stopped member's store. nullopt: it has no data yet, or that cannot be read.
std::optional<replica::Timeline> StoredTimeline(const Config& config);

// PlanStop, with the warning and the backup if the successor may lack writes, and with a loss if it
// was meant to lack none. Returns the data's revision; 0: there is none, or it cannot be read.
absl::StatusOr<int64_t> PlanStopAndSave(const Installation& installation,
                                        const Connector& connector, const Successor& successor,
                                        bool saves_backup, Plan& plan);

}  // namespace pintle::server::cli
