// Selector: the writes that an undo reverses, as a range of revisions and the authors that count.
// Only the step that finds it looks at times, so a wrong clock cannot change the rest of a plan.
//
// The command has three forms:
// - A window: --since and --until, or a command's ID. It selects the writes in (after, until].
// - A moment: --at, or a backup. The target returns to its state at `after`, so all later writes
//   are selected.
// - The last deletion of a target. That is the moment just before the deletion began, but only the
//   writes of the user who began it are selected.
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
  const ChangeSelection& selection;
  int64_t after = 0;
  int64_t until = INT64_MAX;

  // Of a window. If the archive lacks exact times around --since, the changes up to this revision
  // may be older than that.
  int64_t latest_start = 0;

  // Of the other two forms: the state at `after`, and its time if that is known.
  std::optional<archive::Moment> moment{};
  absl::Time time = absl::InfiniteFuture();
  // Of the last deletion: the user who began it, which is empty if it was not recorded.
  std::optional<std::string> deleter{};

  // False: the past does not have what followed the moment, because it is a backup or another
  // cluster's, or because a restore has dropped the moment.
  bool has_later_changes = true;
  bool is_behind = false;  // the archive lacks the cluster's latest writes
  std::string doubt{};     // why the past may not be the live cluster's; empty: it is

  // Whatever its key.
  bool Selects(int64_t revision, const ChangeAuthor& author) const;
  // The plan's first line.
  std::string Heading(const UndoRequest& request) const;
};

// Blocks. It first waits for the archive to reach the live cluster, or it might miss a deletion.
// `decoder` is null for plain keys. The result refers to `request`.
using LiveRevision = std::function<absl::StatusOr<int64_t>()>;
absl::StatusOr<Selector> FindSelector(Past& past, const UndoRequest& request,
                                      const ObjectDecoder* decoder, const LiveRevision& live);

// A variable such as KUBECONFIG may have been left pointing at another cluster. So a doubt is an
// error, unless the operator has named the cluster with `flag`, and then it is a warning.
absl::Status CheckDoubt(const std::string& doubt, const UndoRequest& request,
                        const std::string& flag, std::vector<std::string>& warnings);

// A type without its group may match the objects of several CRDs.
absl::Status CheckOneMatches(const archive::KeySet& keys);

}  // namespace pintle::server::undo
