#include "server/replica/recovery/force_new_cluster.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/cluster_requests.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::replica {
namespace {

struct LoggedMembers {
  raft::ConfState latest;
  std::set<uint64_t> ids;  // of all current and former members
  bool recorded = false;   // the store or the log has the member list
};

void Collect(const raft::ConfState& conf, std::set<uint64_t>& ids) {
  for (const auto* list : {&conf.voters, &conf.outgoing, &conf.learners}) {
    for (const raft::MemberId id : *list) ids.insert(id.value());
  }
}

void Collect(std::span<const raft::Entry> entries, LoggedMembers& found) {
  for (const raft::Entry& entry : entries) {
    raft::ConfChange change;
    if (entry.kind != raft::EntryKind::kConfChange ||
        !raft::DecodeConfChange(entry.bytes(), change))
      continue;
    Collect(change.conf_state, found.ids);
    found.latest = change.conf_state;
    DecodedProposal proposal;
    if (DecodeProposal(change.context, proposal) &&
        (proposal.kind == RequestKind::kInitialMembers ||
         proposal.kind == RequestKind::kFirstMembers))
      found.recorded = true;
  }
}

// Entries past the commit index are kept, although the other members may have replaced them.
int64_t CountUnconfirmed(const storage::WalContents& contents, raft::Index applied) {
  const raft::Index confirmed = std::max(contents.hard_state.commit_index, applied);
  return std::ranges::count_if(contents.entries, [confirmed](const raft::Entry& entry) {
    constexpr std::array kWrites = {RequestKind::kPut, RequestKind::kDeleteRange, RequestKind::kTxn,
                                    RequestKind::kLeaseRevoke};
    return entry.id.index > confirmed && entry.kind == raft::EntryKind::kNormal &&
           std::ranges::any_of(kWrites,
                               [&](RequestKind kind) { return IsProposalOf(kind, entry.bytes()); });
  });
}

// The configuration changes that make `self` the only member, in log order.
std::vector<std::string> ChangesToBeAlone(const TimelineStart& start, const LoggedMembers& found,
                                          const std::vector<std::string>& peer_urls) {
  const uint64_t self = start.survivor;
  const raft::ConfState alone{.voters = {raft::MemberId(self)}};
  const auto change = [&alone](const ClusterRequest& request) {
    return raft::EncodeConfChange(alone, *EncodeProposal(0, request.kind, request.body));
  };
  const std::string timeline = change({RequestKind::kTimeline, EncodeTimelineStart(start)});
  if (!found.recorded) {
    const MemberList list{.members = {{.id = self, .peer_urls = peer_urls}},
                          .feature_level = kFeatureLevel};
    return {change(InitialMembersRequest(list)), timeline};
  }
  // Without a context: a change that waits for the end of its joint configuration is finished.
  std::vector<std::string> payloads{raft::EncodeConfChange(alone, {}), timeline};
  if (found.latest == alone) return payloads;
  const auto add = [&](MemberChange::Kind kind, uint64_t id) {
    payloads.push_back(change(MemberChangeRequest({.kind = kind, .id = id})));
  };
  add(MemberChange::Kind::kPromote, self);
  for (const uint64_t id : found.ids) {
    if (id != self) add(MemberChange::Kind::kRemove, id);
  }
  return payloads;
}

}  // namespace

absl::StatusOr<bool> ShouldForceNewCluster(const MemberOptions& options, storage::FileSystem& disk,
                                           const storage::DataDir& data_dir) {
  const std::string note = data_dir.forced_path();
  const bool done = disk.Exists(note);
  if (!options.force_new_cluster) {
    if (done) PINTLE_RETURN_IF_ERROR(disk.Remove(note));
    return false;
  }
  if (!done) return true;
  base::LogWarning(
      "--force-new-cluster is ignored: it was already applied by an earlier start. Remove the "
      "flag; to apply it again, start the member once without it");
  return false;
}

absl::Status ForceNewCluster(const MemberOptions& options, const MemberEnvironment& environment,
                             MemberFiles& files, const raft::ConfState& recorded,
                             storage::WalContents& contents) {
  const raft::EntryId applied = files.store->position();
  LoggedMembers found{.latest = recorded};
  if (files.store->is_open()) {
    const absl::StatusOr<MemberList> list = ReadMemberList(files.store->store());
    if (absl::IsDataLoss(list.status())) return list.status();
    found.recorded = list.ok();
  }
  Collect(found.latest, found.ids);
  Collect(contents.entries, found);
  const auto mark_as_applied = [&] {
    return storage::WriteDurably(environment.files, files.data_dir->forced_path(),
                                 storage::WithChecksum("pintle was made the only member\n"));
  };
  if (!found.recorded && found.latest == raft::ConfState{.voters = {options.self()}})
    return mark_as_applied();  // a new cluster, with no history to leave
  const TimelineStart start{.id = environment.random.Next() | 1,
                            .now = environment.clock.WallTime(),
                            .survivor = options.member_id,
                            .raises_revision = options.raise_revision,
                            .unconfirmed = CountUnconfirmed(contents, applied.index)};

  // The lost members may have served later terms than this one has heard of.
  const raft::Term known = std::max(contents.hard_state.term, applied.term);
  const raft::HardState hard_state{.term = std::max(known + 1, RaisedTerm(known, start.now)),
                                   .commit_index = contents.hard_state.commit_index};
  raft::EntryId last = contents.entries.empty() ? contents.base : contents.entries.back().id;
  // A member may apply what a quorum has synced before its own WAL has it.
  if (applied.index > last.index) {
    last = applied;
    PINTLE_RETURN_IF_ERROR(
        files.wal->ResetTo(last, raft::EncodeConfChange(recorded, {}), hard_state));
    contents.base = last;
    contents.entries.clear();
  }
  std::vector<raft::Entry> entries;
  for (std::string& payload : ChangesToBeAlone(start, found, options.peer_urls)) {
    last = {hard_state.term, raft::Index(last.index.value() + 1)};
    entries.push_back(
        {.id = last, .kind = raft::EntryKind::kConfChange, .payload = base::SharedBytes(payload)});
  }
  PINTLE_RETURN_IF_ERROR(files.wal->Append(hard_state, entries, /*sync=*/true));
  contents.hard_state = hard_state;
  contents.entries.insert(contents.entries.end(), entries.begin(), entries.end());
  base::LogWarning(
      "--force-new-cluster: member {:x} is the only member as of log entry {}; {} removed",
      options.member_id, entries.front().id.index.value(), found.ids.size() - 1);
  return mark_as_applied();
}

uint64_t TimelineOfLoggedRecovery(uint64_t self, const std::vector<raft::Entry>& entries) {
  uint64_t id = 0;
  for (const raft::Entry& entry : entries) {
    raft::ConfChange change;
    DecodedProposal proposal;
    TimelineStart start;
    if (entry.kind == raft::EntryKind::kConfChange &&
        raft::DecodeConfChange(entry.bytes(), change) && DecodeProposal(change.context, proposal) &&
        proposal.kind == RequestKind::kTimeline && DecodeTimelineStart(proposal.body, start) &&
        start.survivor == self)
      id = start.id;
  }
  return id;
}

}  // namespace pintle::server::replica
