// ChangeSelection: the changes that `pintle history` shows and `pintle undo` reverses. A plain
// value.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/archive/reader/catalog.h"
#include "server/undo/history/change_author.h"
#include "server/undo/history/object_keys.h"
#include "server/undo/history/target.h"

namespace pintle::server::undo {

// Without a session, changes that are closer than this seem to be one command's, as from
// `xargs etcdctl del`. That only suggests a selection.
inline constexpr absl::Duration kMaxPauseInCommand = absl::Seconds(2);

// What is empty selects everything.
struct ChangeSelection {
  ObjectKeys keys{};
  std::optional<archive::When> since{};  // both ends are included
  archive::When until{};
  std::string name_space{};       // its objects, and the Namespace itself
  std::vector<Target> targets{};  // one object, key or prefix; or any of several kinds
  std::vector<std::string> authors{};
  std::string command{};  // its ID

  bool has_window() const { return since || !command.empty(); }
  bool names_authors() const { return !authors.empty() || !command.empty(); }
  // With --etcd-key or --prefix, even an object counts as a plain key.
  bool names_keys() const { return !targets.empty() && !targets.front().is_objects(); }
  bool IsInNamespace(const ObjectKey& object) const {
    return name_space.empty() ||
           name_space == (object.resource == kNamespaceResource ? object.name : object.name_space);
  }
  bool MatchesKey(std::string_view key) const {
    // A target has the namespace too, and like kubectl ignores it for a cluster-scoped kind.
    if (!targets.empty())
      return std::ranges::any_of(targets, [key](const Target& each) { return each.Matches(key); });
    const std::optional<ObjectKey> object = keys.Parse(key);
    if (object) return IsInNamespace(*object);
    return name_space.empty() && (keys.is_default() || key.starts_with(keys.prefix()));
  }
  // An unknown author matches no name.
  bool MatchesAuthor(const ChangeAuthor& author) const {
    const auto is_author = [&](const std::string& name) { return author.IsNamed(name); };
    return (authors.empty() || std::ranges::any_of(authors, is_author)) &&
           (command.empty() || CommandIdOf(author) == command);
  }
};

}  // namespace pintle::server::undo
