#include "server/undo/plan/narrowing.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

// A name matches in every namespace, unlike a target's.
struct UndoPattern {
  UndoPattern(const std::string& text, const Selection& selection) {
    const size_t slash =
        selection.names_keys() ? text.size() : std::min(text.find('/'), text.size());
    suffix = text.substr(slash);
    type = selection.names_keys()
               ? Target::OfKey(text, /*is_prefix=*/true)
               : Target::OfObjects(text.substr(0, slash), "", selection.keys).value();
  }
  bool Matches(const std::string& key) const { return key.ends_with(suffix) && type.Matches(key); }

  Target type;
  std::string suffix;
};

absl::StatusOr<std::set<const Life*>> LivesMatching(const std::vector<std::string>& patterns,
                                                    const Selection& selection,
                                                    const Cascade& cascade,
                                                    const std::vector<UndoChoice>& choices,
                                                    std::vector<std::string>& warnings) {
  std::set<const Life*> found;
  for (const std::string& text : patterns) {
    const UndoPattern pattern(text, selection);
    const auto matches = [&](const Life* life) { return pattern.Matches(life->key); };
    bool is_used = false;
    for (const UndoChoice& choice : choices) {
      if (std::ranges::none_of(cascade.Ancestry(*choice.life, /*with_releases=*/false), matches))
        continue;
      found.insert(choice.life);
      is_used = true;
    }
    if (is_used) continue;
    // Only a built-in type is surely no typo, and what a wrong plan creates starts at once.
    std::string problem = StrCat(Quoted(text), " matches nothing in the plan");
    if (selection.names_keys() || !pattern.suffix.empty() || pattern.type.key().empty())
      return absl::NotFoundError(problem);
    warnings.push_back(std::move(problem));
  }
  return found;
}

}  // namespace

bool IsNamedByOnly(const UndoRequest& request, const std::string& key) {
  return std::ranges::any_of(request.only, [&](const std::string& text) {
    return Contains(text, "/") && UndoPattern(text, request.selection).Matches(key);
  });
}

absl::Status Narrow(const UndoRequest& request, const Cascade& cascade,
                    std::vector<UndoChoice>& choices, std::vector<std::string>& warnings) {
  const Selection& selection = request.selection;
  PINTLE_ASSIGN_OR_RETURN(const auto only,
                          LivesMatching(request.only, selection, cascade, choices, warnings));
  PINTLE_ASSIGN_OR_RETURN(const auto excluded,
                          LivesMatching(request.excluded, selection, cascade, choices, warnings));
  if (!request.only.empty() && only.empty())
    return absl::NotFoundError(
        StrCat("--only ", object::Join(request.only, ","), " matches nothing in the plan"));
  archive::KeySet needed;
  archive::KeySet namespaces = {""};
  for (const Life* life : only) {
    if (excluded.contains(life)) continue;
    for (const std::string& key : ContainersOf(selection.keys, life->key)) needed.insert(key);
    namespaces.emplace(Str(life->last->outline(), "metadata.namespace"));
  }
  std::erase_if(choices, [&](const UndoChoice& choice) {
    const Life* const life = choice.life;
    const ObjectKey object = selection.keys.Parse(life->key).value_or(ObjectKey());
    const bool is_needed =
        needed.contains(life->key)
            ? life->deletion || (life->edits.empty() && !choice.is_unwanted)
            : choice.is_lost && IsGuard(object.Type()) && namespaces.contains(object.name_space);
    return excluded.contains(life) || (!only.empty() && !only.contains(life) && !is_needed);
  });
  return absl::OkStatus();
}

}  // namespace pintle::server::undo
