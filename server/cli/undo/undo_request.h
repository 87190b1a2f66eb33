// UndoRequest: what `pintle undo` was asked to do. A plain value.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/cli/past/selection.h"

namespace pintle::server::cli {

struct UndoRequest {
  struct Argument {
    std::string name;  // "--from", or "object"
    std::string text;  // for a shell
  };

  Selection selection;                // without `since`, it has one target
  std::optional<archive::When> at{};  // never with `since`
  // TYPE or TYPE/NAME; for plain keys, prefixes.
  std::vector<std::string> only{};
  std::vector<std::string> excluded{};
  bool overwrites = false;
  bool names_cluster = false;  // by a flag, so it may be another than the past's
  std::vector<Argument> arguments{};
  std::vector<std::string> member_flags{};

  const Target& target() const { return selection.targets.front(); }

  // Commands to advise. They reach the same archive and cluster as this one.
  // This command with `words` instead of the arguments `without`.
  std::string Again(const std::vector<std::string_view>& without, std::string_view words) const;
  // With `words` instead of the whole selection.
  std::string Undo(std::string_view words) const;
  // The history of the selected objects or keys.
  std::string History() const;
  // The words that select one object or key.
  std::string WordsFor(std::string_view key) const;
};

std::string ShellWord(std::string_view text);

}  // namespace pintle::server::cli
