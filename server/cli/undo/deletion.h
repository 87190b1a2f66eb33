// Finds the state that `pintle undo` goes back to. Blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/core/plan.h"
#include "server/cli/past/object_decoder.h"
#include "server/cli/past/past.h"
#include "server/cli/past/target.h"

namespace pintle::server::cli {

struct UndoRequest {
  Target target;
  std::optional<archive::When> when;  // nullopt: the last moment before the deletion began
  bool names_cluster = false;         // by a flag, so it may be another than the past's
  bool overwrites = false;
  absl::Duration patience = absl::Minutes(2);  // for webhooks, and for a namespace to go
};

struct UndoMoment {
  archive::Moment moment;
  bool is_before_deletion = false;
  std::string doubt{};  // that the past is that of the live cluster

  // For the plan's first line.
  std::string Describe(const Target& target, absl::Time time) const;
};

using LiveRevision = std::function<absl::StatusOr<int64_t>()>;
// It first waits for the archive to reach the live cluster, or it might find an earlier deletion.
absl::StatusOr<UndoMoment> FindUndoMoment(Past& past, const UndoRequest& request,
                                          const ObjectDecoder& decoder, const LiveRevision& live);

// Variables in the environment may well be those of another cluster. `flag` names one.
absl::Status CheckDoubt(const std::string& doubt, const UndoRequest& request,
                        const std::string& flag, Plan& plan);

}  // namespace pintle::server::cli
