// What a command knows of this machine's data directory, and whether the cluster lacks any of it.
// Changes no file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/health/survey.h"
#include "server/offline/stopped_member.h"
#include "server/replica/timelines/meeting.h"

namespace pintle::server::health {

struct OwnData {
  std::optional<storage::DataDirIdentity> identity;
  std::optional<replica::Meeting> meeting;

  bool has_yielded() const {
    return meeting && meeting->outcome == replica::Meeting::Outcome::kYielded;
  }
  // `report` may be null.
  bool BelongsTo(const Survey& survey, const MemberReport* report) const {
    return identity && report != nullptr && survey.FindByData(*identity) == report;
  }
};
OwnData ReadOwnData(storage::FileSystem& files, const std::string& data_dir);
// True, with a finding: the data cannot serve in the surveyed cluster.
bool DiagnoseOwnData(const Survey& survey, const OwnData& data, std::vector<Finding>& found);

// What takes the place of the data.
struct Successor {
  std::string name;                                  // "the cluster"
  std::vector<replica::Timeline::Ancestor> lineage;  // empty: unknown
  bool is_running = false;  // with a quorum, so it has all that its timeline has acknowledged
  replica::History history{};
};
Successor ClusterAsSuccessor(const Survey& survey, const OwnData& data);

struct OwnHistory {
  std::vector<replica::Timeline::Ancestor> lineage;  // empty: unknown
  uint64_t timeline = 0;                             // 0: unknown, or it can still change
  bool is_unused = false;                            // no client has written to it
  replica::History history{};
};
// As of the store. nullopt: it has no data yet, or that cannot be read.
std::optional<replica::Timeline> StoredTimeline(offline::StoppedMember& data);
OwnHistory HistoryOf(const replica::Member& replayed,
                     const std::optional<replica::Timeline>& stored);
// If so, the data is saved as a backup before it is replaced.
bool MayLackWrites(const Successor& successor, const OwnHistory& own);

}  // namespace pintle::server::health
