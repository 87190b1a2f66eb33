// StoreChecks: compares a member's whole store with the history, record by record: after every
// start, after a snapshot is installed, and in backups that are saved and restored only after
// compactions and rewrites have passed them by.
//
// The model: a store that has finished the compaction at C holds every change, except those that a
// later change of the same key at or below C replaces, and deletions below C.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "tests/lib/checker/history.h"
#include "tests/sim/event_queue.h"
#include "tests/sim/random.h"
#include "tests/sim/settings.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

// Through a backup file, as Maintenance.Snapshot writes it and a restore reads it.
absl::Status SaveAndRestore(std::shared_ptr<const kv::BackendReader> content,
                            kv::Backend& restored);

class StoreChecks {
 public:
  using Check = std::function<void(const absl::Status&)>;
  StoreChecks(const Settings& settings, EventQueue& events, const Members& members,
              const history::History& history, Check check);

  // Takes backups from now on.
  void Start();
  // Its records, and its key index.
  void CheckStore(SimMember& member, const std::string& when);
  // The member's process ends: its backup must go first.
  void Stopping(const SimMember& member) { backups_.erase(member.place()); }

 private:
  void TakeBackup(SimMember& member);
  void ReadBackup(SimMember& member);
  absl::Status CompareRecords(const SimMember& member, const kv::BackendReader& content) const;
  absl::Status CompareIndex(const SimMember& member) const;
  void Report(const SimMember& member, const std::string& when, const absl::Status& status);

  EventQueue& events_;
  const Members& members_;
  const history::History& history_;
  const Check check_;
  SimRandom random_;
  std::map<SimMember::Place, std::shared_ptr<const kv::BackendReader>> backups_;
};

}  // namespace pintle::sim
