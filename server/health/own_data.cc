#include "server/health/own_data.h"

#include <memory>

#include "server/replica/member/member.h"

namespace pintle::server::health {

OwnData ReadOwnData(storage::FileSystem& files, const std::string& data_dir) {
  const auto identity = storage::IdentityIn(files, data_dir);
  return {identity.ok() ? std::optional(*identity) : std::nullopt,
          replica::ReadMeeting(files, data_dir).value_or(std::nullopt)};
}

bool DiagnoseOwnData(const Survey& survey, const OwnData& data, std::vector<Finding>& found) {
  if (data.meeting && data.has_yielded()) {
    // The other findings would advise a start or a recovery, or say the same again.
    std::erase_if(found, [](const Finding& each) {
      return each.kind.topic == "timeline" || each.kind.topic == "quorum";
    });
    found.insert(found.begin(),
                 Problem(kinds::kTimelinesMet, data.meeting->Text(), data.meeting->Advice()));
    if (data.meeting->is_refounding()) found.front().remedy = Finding::Remedy::kRecovery;
    if (survey.members.empty() && !data.meeting->CanResume()) {
      found.front().advice +=
          " If all members that kept serving are lost, make that backup with `pintle salvage "
          "FILE`.";
    }
    return true;
  }
  if (!survey.HasQuorum() || !data.identity || survey.FindByData(*data.identity) != nullptr)
    return false;
  const MemberReport* listed = survey.Find(data.identity->member_id);
  if (listed != nullptr && listed->awaits_restore()) return true;  // which has its own finding
  found.push_back(Problem(kinds::kNotAMember,
                          "this machine's data belongs to none of these members",
                          "It was removed, or was started with a copy of a member's files. To join "
                          "the cluster, run `pintle member add`."));
  return true;
}

Successor ClusterAsSuccessor(const Survey& survey, const OwnData& data) {
  const std::optional<storage::DataDirIdentity>& identity = data.identity;
  const std::vector<replica::Standing> timelines = survey.Timelines();
  Successor cluster{.name = "the cluster"};
  // Two histories of one timeline have the same revisions for different writes.
  const bool is_fork = data.meeting && data.has_yielded() && data.meeting->is_fork();
  if (identity && !timelines.empty() && !is_fork) {
    // A cluster that was founded again with the same flags has the same IDs.
    const bool was_founded_again =
        timelines.front().timeline.kind == replica::Timeline::Kind::kFirst &&
        survey.FindByData(*identity) == nullptr && !survey.list.WasRemoved(identity->member_id);
    if (!was_founded_again) cluster.lineage = timelines.front().lineage();
    cluster.history = timelines.front().history;
    cluster.is_running = !was_founded_again;
  }
  return cluster;
}

std::optional<replica::Timeline> StoredTimeline(offline::StoppedMember& data) {
  if (!data.Meta(replica::kMembersMeta).ok()) return std::nullopt;
  replica::Timeline timeline = replica::FirstTimeline(data.identity().cluster_id);
  const absl::StatusOr<std::string> stored = data.Meta(replica::kTimelineMeta);
  if (stored.ok() && !DecodeTimeline(*stored, timeline)) return std::nullopt;
  return timeline;
}

OwnHistory HistoryOf(const replica::Member& replayed,
                     const std::optional<replica::Timeline>& stored) {
  const std::shared_ptr<const kv::ReadView> view = replayed.view();
  const bool is_empty =
      view->revision() <= 1 && view->Leases().empty() && view->auth().revision() <= 1;
  return OwnHistory{.lineage = replayed.timelines().stored_lineage(),
                    .timeline = stored ? stored->id : 0,
                    .is_unused = is_empty || (stored && stored->is_pending()),
                    .history = replayed.timelines().standing().history};
}

// The count leaves out users, roles and leases, which take no revision.
bool MayLackWrites(const Successor& successor, const OwnHistory& own) {
  const bool is_contained = successor.is_running && own.timeline == successor.lineage.front().id &&
                            !own.history.ConflictsWith(successor.history);
  return WritesOnlyIn(own.lineage, successor.lineage).writes > 0 ||
         !(own.is_unused || is_contained);
}

}  // namespace pintle::server::health
