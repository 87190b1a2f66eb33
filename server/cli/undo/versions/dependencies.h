// What an object is deleted with: its owners, its namespace, its CRD, and for Endpoints, the
// Service.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/past/object_keys.h"
#include "server/cli/undo/versions/lives.h"

namespace pintle::server::cli {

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

// Which deletion took which object along. Unlike the causes of `pintle history`, this includes what
// controllers have yet to delete, and what a person deleted for them. `lives` must not change.
class Cascade {
 public:
  Cascade(const Lives& lives, const ObjectKeys& keys);

  const Life* OfUid(std::string_view uid) const;
  // The life, and all that it depends on.
  std::vector<const Life*> Ancestry(const Life& life) const;
  // The life, the one that took it along, and so on. Only the last was deleted for its own sake,
  // if at all.
  std::vector<const Life*> Chain(const Life& life) const;

 private:
  std::vector<const Life*> ParentsOf(const Life& life) const;

  const Lives& lives_;
  const ObjectKeys& keys_;
  std::map<std::string_view, const Life*> by_uid_;
  std::map<const Life*, const Life*> taken_by_;  // null: by none
};

}  // namespace pintle::server::cli
