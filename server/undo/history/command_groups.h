// CommandGroups: which changes seem to come from one command, and the command line that reverses
// them. Without a session, only their times suggest that. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/undo/history/helm_record.h"
#include "server/undo/history/helm_reversal.h"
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
  // `helm_advice` must be OK.
  std::string UndoCommand() const;

  AdvisedFlags flags;
  ChangeHeader first;
  int64_t last_revision = 0;
  absl::Time last_time{};
  bool has_edits = false;
  // Helm writes a release's record first and last. This is its key, until the last write.
  std::string open_record{};
  std::optional<HelmRecord> record{};  // the last that was open
  bool uninstalls = false;
  std::optional<HelmDeployment> deployment{};             // an install, an upgrade or a rollback
  absl::StatusOr<HelmAdvice> helm_advice = HelmAdvice();  // to reverse it
};

class CommandGroups {
 public:
  CommandGroups(const ObjectKeys& keys, const AdvisedFlags& flags) : keys_(keys), flags_(flags) {}

  // In order. The group goes on changing as later changes join it.
  std::shared_ptr<const ChangeGroup> Add(const ObjectChange& change);
  // After the last change. It reads what preceded the Helm deployments that are still in use.
  void FindHelmCommands(const archive::ChangeSource& source, const ObjectDecoder& decoder);

 private:
  // Null: it begins a group.
  std::shared_ptr<ChangeGroup> GroupOf(const ObjectChange& change, const std::string& who);
  void NoteHelmRecord(const ObjectChange& change, const HelmRecord& record,
                      const std::shared_ptr<ChangeGroup>& group);

  const ObjectKeys& keys_;
  const AdvisedFlags& flags_;
  RecentMap<std::shared_ptr<ChangeGroup>> last_of_author_;
  RecentMap<std::shared_ptr<ChangeGroup>> deployment_of_release_;  // while its record is open
  std::vector<std::weak_ptr<ChangeGroup>> deployments_;
};

}  // namespace pintle::server::undo
