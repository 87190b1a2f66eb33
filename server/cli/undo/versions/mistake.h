// Mistake: the writes that an undo reverses, as opposed to those that it respects. Pure.
//
// With --since, the selection tells. With --at, they are all later ones except revocations, or
// those of --by. Otherwise they are those of the user who deleted the target.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/cli/undo/versions/dependencies.h"
#include "server/cli/undo/versions/undo_scope.h"

namespace pintle::server::cli {

class Mistake {
 public:
  Mistake(const UndoRequest& request, const UndoScope& scope, const Cascade& cascade);

  bool Includes(const Life::Write& write) const;
  // The mistake has deleted it, or is about to.
  bool HasTaken(const Life& life) const;
  // The same user deleted it within seconds of a part of the mistake.
  bool IsCloseTo(const Life::Write& deletion) const;

 private:
  using Loss = std::pair<const Life*, Life::Write>;

  // What was deleted for its own sake and took members along, oldest first.
  std::vector<Loss> LossesOfMembers() const;
  void FindAuthors(const std::vector<Loss>& losses);
  void AddLosses(std::vector<Loss> losses);
  void AddRestOfReleases();

  const UndoRequest& request_;
  const UndoScope& scope_;
  const Cascade& cascade_;
  std::set<std::string> authors_;  // empty: everyone
  std::set<const Life*> deleted_;
};

}  // namespace pintle::server::cli
