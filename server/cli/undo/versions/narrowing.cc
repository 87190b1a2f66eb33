#include "server/cli/undo/versions/narrowing.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "object/text.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<std::set<const Life*>> LivesMatching(const std::vector<std::string>& patterns,
                                                    const Selection& selection,
                                                    const Cascade& cascade, UndoChoices& choices) {
  std::set<const Life*> found;
  for (const std::string& pattern : patterns) {
    // A name matches in every namespace, unlike a target's.
    const size_t slash =
        selection.names_keys() ? pattern.size() : std::min(pattern.find('/'), pattern.size());
    const std::string suffix = pattern.substr(slash);
    PINTLE_ASSIGN_OR_RETURN(const Target type,
                            selection.names_keys()
                                ? Target::OfKey(pattern, /*is_prefix=*/true)
                                : Target::OfObjects(pattern.substr(0, slash), "", selection.keys));
    const auto matches = [&](const Life* life) {
      return life->key.ends_with(suffix) && type.Matches(life->key);
    };
    bool is_used = false;
    for (const UndoChoice& choice : choices.all) {
      if (std::ranges::none_of(cascade.Ancestry(*choice.life), matches)) continue;
      found.insert(choice.life);
      is_used = true;
    }
    if (is_used) continue;
    // Only a built-in type is surely no typo, and undo cannot take back what it has created.
    std::string problem = StrCat(Quoted(pattern), " matches nothing in the plan");
    if (selection.names_keys() || !suffix.empty() || type.key().empty())
      return absl::NotFoundError(problem);
    choices.warnings.push_back(std::move(problem));
  }
  return found;
}

}  // namespace

absl::Status Narrow(const UndoRequest& request, const Cascade& cascade, UndoChoices& choices) {
  const Selection& selection = request.selection;
  PINTLE_ASSIGN_OR_RETURN(const auto only,
                          LivesMatching(request.only, selection, cascade, choices));
  PINTLE_ASSIGN_OR_RETURN(const auto excluded,
                          LivesMatching(request.excluded, selection, cascade, choices));
  if (!request.only.empty() && only.empty())
    return absl::NotFoundError(
        StrCat("--only ", object::Join(request.only, ","), " matches nothing in the plan"));
  archive::KeySet needed;
  for (const Life* life : only) {
    if (excluded.contains(life)) continue;
    for (const std::string& key : ContainersOf(selection.keys, life->key)) needed.insert(key);
  }
  std::erase_if(choices.all, [&](const UndoChoice& choice) {
    const Life* const life = choice.life;
    const bool is_needed = needed.contains(life->key) && (life->deletion || life->edits.empty());
    return excluded.contains(life) || (!only.empty() && !only.contains(life) && !is_needed);
  });
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
