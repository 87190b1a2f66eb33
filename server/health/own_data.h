// What a command knows of this machine's data directory, and whether the cluster lacks any of it.
// Changes no file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/convert/offline/stopped_member.h"
#include "server/health/survey.h"
#include "server/replica/timelines/fork.h"

namespace pintle::server::health {

struct OwnData {
  std::optional<storage::DataDirIdentity> identity;
  std::optional<replica::Fork> fork;
  std::vector<std::string> unmatched{};  // directories that the member has set aside by itself

  bool has_yielded() const { return fork && fork->outcome == replica::Fork::Outcome::kYielded; }
  // `report` may be null.
  bool BelongsTo(const Survey& survey, const MemberReport* report) const {
    return identity && report != nullptr && survey.FindByData(*identity) == report;
  }
};
OwnData ReadOwnData(storage::FileSystem& files, const std::string& data_dir);
// It then knows which members have left the stopped side since.
replica::Fork WithRunningMembers(replica::Fork fork, const Survey& survey);
// True, with a finding: the data cannot serve in the surveyed cluster.
bool DiagnoseOwnData(const Survey& survey, const OwnData& data, std::vector<Finding>& found);

// What takes the place of the data.
struct Successor {
  std::string name;  // "the cluster"
  replica::EpochChain epochs{};
  bool is_running = false;  // a backup may have lost values of the history that it names
  bool is_latest = false;   // it is, or was restored from, what was taken for the newest state
};
Successor ClusterAsSuccessor(const Survey& survey, const OwnData& data);

struct OwnHistory {
  int64_t revision = 0;  // 0: unknown
  replica::EpochChain epochs{};
  bool is_final = false;   // the member has stopped
  bool is_unused = false;  // no client has written to it
};
// As of the store. nullopt: it has no data yet, or that cannot be read.
std::optional<replica::Timeline> StoredTimeline(offline::StoppedMember& data);
OwnHistory HistoryOf(const offline::StoppedMember& data, const replica::Member& replayed,
                     const std::optional<replica::Timeline>& stored);
// Zero also if `own` has no epochs, by which to count them.
replica::WriteCount WritesLackedBy(const Successor& successor, const OwnHistory& own);
// The writes with which `own` went on from the state that the successor took for the newest.
int64_t WritesAfterLatest(const Successor& successor, const replica::EpochChain& own);
// Without the epochs that began after the successor's restore, by the members' clocks.
replica::EpochChain BeforeRestoreOf(const Successor& successor, const replica::EpochChain& own);
// If so, the data is saved as a backup before it is replaced. Unless no client has written to it,
// only the epochs of both can show that nothing is lacking.
bool MayLackWrites(const Successor& successor, const OwnHistory& own);

}  // namespace pintle::server::health
