#include "server/undo/plan/narrowing.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

// A name matches in every namespace, unlike a target's.
struct UndoPattern {
  UndoPattern(const std::string& text, const ChangeSelection& selection) {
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

}  // namespace

bool IsNamedByOnly(const UndoRequest& request, const std::string& key) {
  return std::ranges::any_of(request.only, [&](const std::string& text) {
    return Contains(text, "/") && UndoPattern(text, request.selection).Matches(key);
  });
}

std::set<const Life*> Narrowing::LivesMatching(const std::vector<std::string>& patterns,
                                               const Cascade& cascade,
                                               const std::vector<UndoChoice>& choices) {
  std::set<const Life*> found;
  for (const std::string& text : patterns) {
    const UndoPattern pattern(text, request_.selection);
    const auto matches = [&](const Life* life) { return pattern.Matches(life->key); };
    for (const UndoChoice& choice : choices) {
      if (std::ranges::none_of(cascade.Ancestry(*choice.life, /*with_releases=*/false), matches))
        continue;
      found.insert(choice.life);
      matched_.insert(text);
    }
  }
  return found;
}

absl::Status Narrowing::CheckAllMatched(std::vector<std::string>& warnings) const {
  const auto has_matched = [this](const std::string& text) { return matched_.contains(text); };
  for (const auto* const patterns : {&request_.only, &request_.excluded}) {
    for (const std::string& text : *patterns) {
      if (has_matched(text)) continue;
      // Only a built-in type is surely no typo, and what a wrong plan creates starts at once.
      const UndoPattern pattern(text, request_.selection);
      std::string problem = StrCat(Quoted(text), " matches nothing in the plan");
      if (request_.selection.names_keys() || !pattern.suffix.empty() || pattern.type.key().empty())
        return absl::NotFoundError(problem);
      warnings.push_back(std::move(problem));
    }
  }
  if (request_.only.empty() || std::ranges::any_of(request_.only, has_matched))
    return absl::OkStatus();
  return absl::NotFoundError(
      StrCat("--only ", object::Join(request_.only, ","), " matches nothing in the plan"));
}

void Narrowing::Apply(const Cascade& cascade, std::vector<UndoChoice>& choices) {
  const ChangeSelection& selection = request_.selection;
  const std::set<const Life*> only = LivesMatching(request_.only, cascade, choices);
  const std::set<const Life*> excluded = LivesMatching(request_.excluded, cascade, choices);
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
    return excluded.contains(life) ||
           (!request_.only.empty() && !only.contains(life) && !is_needed);
  });
}

}  // namespace pintle::server::undo
