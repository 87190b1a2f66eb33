// UndoStart: the revision after which `pintle undo` looks for changes to reverse. Blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/past/object_decoder.h"
#include "server/cli/past/past.h"
#include "server/cli/undo/undo_request.h"

namespace pintle::server::cli {

// Deletions that are closer than this count as one, as from `xargs etcdctl del`.
inline constexpr absl::Duration kMaxPauseInDeletion = absl::Seconds(2);

struct UndoStart {
  int64_t revision = 0;
  int64_t until = INT64_MAX;
  absl::Time time = absl::InfiniteFuture();  // unknown, and with --since
  std::optional<archive::Moment> moment{};   // not with --since
  bool is_before_deletion = false;           // the target's last one
  // Those after a backup's state, or after writes that a restore dropped, are unknown.
  bool has_later_changes = true;
  std::string doubt{};  // that the past is that of the live cluster

  // The plan's first line.
  std::string Heading(const UndoRequest& request) const;
};

// It first waits for the archive to reach the live cluster, or it might miss a deletion.
// `decoder` is null for plain keys.
using LiveRevision = std::function<absl::StatusOr<int64_t>()>;
absl::StatusOr<UndoStart> FindUndoStart(Past& past, const UndoRequest& request,
                                        const ObjectDecoder* decoder, const LiveRevision& live);

// Variables in the environment may well be those of another cluster. `flag` names one.
absl::Status CheckDoubt(const std::string& doubt, const UndoRequest& request,
                        const std::string& flag, std::vector<std::string>& warnings);

// A type without its group may match the objects of several CRDs.
absl::Status CheckOneMatches(const archive::KeySet& keys);

}  // namespace pintle::server::cli
