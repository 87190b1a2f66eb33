// UndoRequest: what `pintle undo` was asked to do. A plain value.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/undo/history/change_selection.h"

namespace pintle::server::undo {

struct UndoRequest {
  struct Argument {
    std::string name;  // "--from", or "object"
    std::string text;  // for a shell
  };

  ChangeSelection selection;          // without a window, it has one target
  std::optional<archive::When> at{};  // never with a window
  // TYPE or TYPE/NAME; for plain keys, prefixes.
  std::vector<std::string> only{};
  std::vector<std::string> excluded{};
  bool overwrites = false;
  bool forces = false;  // --force-conflicts
  bool deletes_created = false;
  bool names_cluster = false;  // by a flag, so it may be another than the past's
  std::vector<Argument> arguments{};
  std::vector<std::string> member_flags{};

  const Target& target() const { return selection.targets.front(); }

  // Commands to advise. They reach the same archive and cluster as this one.
  // This command with `words` instead of the arguments `without`.
  std::string Again(const std::vector<std::string_view>& without, std::string_view words) const;
  // For one object or key as it was at `revision`, instead of the whole selection.
  std::string Restore(std::string_view key, int64_t revision) const;
  // The history of the selected objects or keys.
  std::string HistoryCommand() const;
};

}  // namespace pintle::server::undo
