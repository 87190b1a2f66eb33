// Selector: the writes that an undo reverses. Each form of the command becomes one, and only here
// may times play a part. Finding it blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/past.h"
#include "server/undo/plan/undo_request.h"

namespace pintle::server::undo {

struct Selector {
  const Selection& selection;
  int64_t after = 0;
  int64_t until = INT64_MAX;
  int64_t latest_start = 0;  // the changes up to this revision may be older than --since
  // Without a window: the target returns to this state, which is that of `after`.
  std::optional<archive::Moment> moment{};
  absl::Time time = absl::InfiniteFuture();  // of that state, if it is known
  // If that is the state before the target's last deletion, who began it. Empty: unknown.
  std::optional<std::string> deleter{};
  // Those after a backup's state, or after writes that a restore dropped, are unknown.
  bool has_later_changes = true;
  bool is_behind = false;  // the archive lacks the cluster's latest writes
  std::string doubt{};     // that the past is that of the live cluster

  // Whatever its key.
  bool Selects(int64_t revision, const ChangeAuthor& author) const;
  // The plan's first line.
  std::string Heading(const UndoRequest& request) const;
};

// It first waits for the archive to reach the live cluster, or it might miss a deletion.
// `decoder` is null for plain keys. The result refers to `request`.
using LiveRevision = std::function<absl::StatusOr<int64_t>()>;
absl::StatusOr<Selector> FindSelector(Past& past, const UndoRequest& request,
                                      const ObjectDecoder* decoder, const LiveRevision& live);

// Variables in the environment may well be those of another cluster. `flag` names one.
absl::Status CheckDoubt(const std::string& doubt, const UndoRequest& request,
                        const std::string& flag, std::vector<std::string>& warnings);

// A type without its group may match the objects of several CRDs.
absl::Status CheckOneMatches(const archive::KeySet& keys);

}  // namespace pintle::server::undo
