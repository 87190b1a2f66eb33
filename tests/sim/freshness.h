// Freshness: checks that a member that joins or returns never acts on what it remembers.
//
// An administrator enables authentication, then adds and deletes one user after another. Whatever a
// member serves must include every write and every change of users that was acknowledged before its
// process started, and must not be older than what it has served before. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "tests/lib/checker/history.h"
#include "tests/sim/event_queue.h"
#include "tests/sim/random.h"
#include "tests/sim/settings.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

class Freshness {
 public:
  Freshness(const Settings& settings, EventQueue& events, Members& members,
            const history::History& history, std::function<void(const absl::Status&)> check);

  void Start() { ScheduleChange(); }
  void Stop() { stopped_ = true; }
  void Booted(const SimMember& member);
  // Makes a serializable read, if the member serves one.
  void Read(const SimMember& member);

 private:
  // What has been acknowledged.
  struct Known {
    int64_t revision = 0;
    bool auth_enabled = false;
    std::string deleted_user;  // the latest
    std::string added_user;    // the latest; it may be deleted later
  };
  struct Place {
    Known at_boot;
    int64_t served_revision = 0;
  };
  enum class Step { kAddRoot, kGrantRoot, kEnable, kAddUser, kDeleteUser };

  void ScheduleChange();
  void Change();
  void OnChanged(const absl::Status& status, const std::string& user);
  std::string Violation(const Place& place, const kv::ReadView& view) const;

  EventQueue& events_;
  Members& members_;
  const history::History& history_;
  const std::function<void(const absl::Status&)> check_;
  SimRandom random_;
  bool stopped_ = false;
  Step step_ = Step::kAddRoot;
  uint64_t attempts_ = 0;
  std::string being_deleted_;
  Known known_;
  std::map<SimMember::Place, Place> places_;
};

}  // namespace pintle::sim
