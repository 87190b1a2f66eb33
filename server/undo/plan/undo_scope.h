// UndoScope: all that the planner needs from the past: the keys that a request is about, their
// lives, and those of their surroundings. Blocks.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/plan/lives.h"

namespace pintle::server::undo {

struct UndoScope {
  const Selector& selector;
  std::unique_ptr<Lives> lives{};
  // Without a window: the one object or key that is named, if any, and all keys of the target.
  std::string named_key{};
  archive::KeySet members{};
  // With a window: selected plain keys in an undo of objects, and the reverse. Of the plain keys,
  // it has only the first.
  archive::KeySet left_out{};
  std::vector<std::string> warnings{};
  int64_t unknown_authors = 0;  // with --by: the changes that it cannot select
  bool misses_changes = false;  // the warnings tell of changes that may belong to the selection
};

// For a past that ends before the changes to reverse. A null: that object is gone, or for a Helm
// record, all of its release's.
using ReadLiveObject = std::function<absl::StatusOr<nlohmann::json>(const LifeVersion&)>;
// NOT_FOUND: the named object or key did not exist at the moment. A prefix may have no keys.
// `decoder` is null for plain keys. It clears `selector.has_later_changes` if those are damaged.
absl::StatusOr<UndoScope> ReadUndoScope(const Past& past, const UndoRequest& request,
                                        Selector& selector, const ObjectDecoder* decoder,
                                        const ReadLiveObject& live);

// NOT_FOUND, for plain keys and a selector with a moment.
absl::Status NothingMatchesAt(const Selector& selector, const Target& target);

// Empty unless the object is a claim that has a volume.
std::string VolumeKeyOf(const ObjectKeys& keys, const PackedObject& object);

}  // namespace pintle::server::undo
