// CommandGroups: which changes seem to come from one command, and the command line that reverses
// them. Without a session, only their times suggest that. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "server/undo/history/helm_record.h"
#include "server/undo/history/object_changes.h"
#include "server/undo/history/recent_map.h"

namespace pintle::server::undo {

// Of `pintle history`, to repeat in its advice. Each flag has a space before it.
struct AdvisedFlags {
  std::string source{};
  std::string name_space{};
  std::string targets{};  // --kind and --prefix
};

struct ChangeGroup {
  std::string UndoCommand() const;

  AdvisedFlags flags;
  ChangeHeader first;
  int64_t last_revision = 0;
  absl::Time last_time{};
  bool has_edits = false;
  // Helm writes a release's record first and last. This is its key, between the two writes.
  std::string open_record{};
  bool uninstalls = false;
  // The record that an install, an upgrade or a rollback has added, and the revision before it.
  std::optional<HelmRecord> deployed{};
  int64_t superseded_revision = 0;
};

class CommandGroups {
 public:
  CommandGroups(const ObjectKeys& keys, const AdvisedFlags& flags) : keys_(keys), flags_(flags) {}

  // In order. The group goes on changing as later changes join it.
  std::shared_ptr<const ChangeGroup> Add(const ObjectChange& change);

 private:
  const ObjectKeys& keys_;
  const AdvisedFlags& flags_;
  RecentMap<std::shared_ptr<ChangeGroup>> last_of_author_;
};

}  // namespace pintle::server::undo
