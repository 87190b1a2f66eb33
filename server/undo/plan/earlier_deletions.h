// Deletions that came shortly before the one that an undo reverses. The operator may have seen them
// as one, so the plan names them with the command that includes them. Blocks.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "server/undo/plan/lives.h"

namespace pintle::server::undo {

// Without the keys that went with a lease.
absl::StatusOr<archive::KeySet> KeysDeletedIn(const Past& past, const archive::ChangeQuery& query);

// These return a warning, or an empty text. They need a selector with a moment.

// As after `kubectl delete -f` with the namespace last. `members` are part of the plan.
absl::StatusOr<std::string> FindEarlierDeletionsInNamespace(
    const Past& past, const UndoRequest& request, const Selector& selector,
    const ObjectDecoder& decoder, const LifeVersion& name_space, const archive::KeySet& members);
// As after a pause in a loop of deletions. `last_write`: the newest revision of the keys that the
// selected deletion has taken; 0 if there are none.
absl::StatusOr<std::string> FindEarlierDeletionsUnderPrefix(const Past& past,
                                                            const UndoRequest& request,
                                                            const Selector& selector,
                                                            int64_t last_write);

}  // namespace pintle::server::undo
