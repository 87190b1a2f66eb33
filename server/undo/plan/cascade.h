// What an object is deleted with: its owners, its namespace, its CRD, its Helm release, and for
// Endpoints, the Service.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/history/object_keys.h"
#include "server/undo/plan/lives.h"

namespace pintle::server::undo {

// Those of the above that the key tells.
std::vector<std::string> ContainersOf(const ObjectKeys& keys, std::string_view key);

struct Dependents {
  archive::Values values;
  std::vector<absl::Status> unreadable;  // encrypted objects that may belong to them
};
// The objects of one state that depend on `roots`, directly or not. Blocks.
using ReadValues = std::function<absl::StatusOr<archive::Values>(const archive::KeyFilter&)>;
absl::StatusOr<Dependents> ReadDependents(const std::vector<const Life*>& roots,
                                          const ObjectKeys& keys, const ObjectDecoder& decoder,
                                          const ReadValues& read);

// Which deletion took which object along, also if controllers have yet to delete it, or a person
// deleted it for them. It follows from the order of revisions alone. `lives` must not change.
class Cascade {
 public:
  Cascade(const Lives& lives, const ObjectKeys& keys);

  const Life* OfUid(std::string_view uid) const;
  // The life, and all that it depends on.
  std::vector<const Life*> Ancestry(const Life& life, bool with_releases) const;
  // Null: none has taken it along.
  const Life* TakenBy(const Life& life) const { return FateOf(life).taken_by; }
  // The one that was deleted for its own sake, or else the life itself.
  const Life& Origin(const Life& life) const { return *FateOf(life).origin; }

 private:
  struct Fate {
    const Life* taken_by;
    const Life* origin;
  };

  Fate FateOf(const Life& life) const {
    return fates_.contains(&life) ? fates_.at(&life) : Fate{nullptr, &life};
  }
  std::vector<const Life*> ParentsOf(const Life& life, bool with_releases) const;

  const Lives& lives_;
  const ObjectKeys& keys_;
  std::map<std::string_view, const Life*> by_uid_;
  std::map<std::string_view, std::vector<const Life*>> uninstalls_;  // the records, by release
  std::map<const Life*, Fate> fates_;
};

}  // namespace pintle::server::undo
