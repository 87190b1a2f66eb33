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

namespace pintle::server::cli {

// What takes the place of the data.
struct Successor {
  std::string name;                                  // "the cluster"
  std::vector<replica::Timeline::Ancestor> lineage;  // empty: unknown
  bool is_running = false;  // with a quorum, so it has all that its timeline has acknowledged
};

// As of the stopped member's store. nullopt: it has no data yet, or that cannot be read.
std::optional<replica::Timeline> StoredTimeline(const Config& config);

// PlanStop, with the warning and the backup if the successor may lack writes. Returns the data's
// revision; 0: there is none, or it cannot be read.
absl::StatusOr<int64_t> PlanStopAndSave(const Installation& installation,
                                        const Connector& connector, const Successor& successor,
                                        bool saves_backup, Plan& plan);

}  // namespace pintle::server::cli
