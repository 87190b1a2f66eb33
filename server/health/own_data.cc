#include "server/health/own_data.h"

#include <algorithm>
#include <memory>

#include "base/shell_word.h"
#include "server/replica/member/member.h"
#include "server/replica/timelines/fork_file.h"

namespace pintle::server::health {
namespace {

// Null for a backup, which has yet to be restored.
const replica::Epoch* RestoreEpochOf(const Successor& successor) {
  const replica::Epoch* last = nullptr;
  for (const replica::Epoch& each : successor.epochs.epochs) {
    if (successor.is_running && each.reason == replica::Epoch::Reason::kRestore) last = &each;
  }
  return last;
}

}  // namespace

OwnData ReadOwnData(storage::FileSystem& files, const std::string& data_dir) {
  const auto identity = storage::IdentityIn(files, data_dir);
  return {identity.ok() ? std::optional(*identity) : std::nullopt,
          replica::ReadFork(files, data_dir).value_or(std::nullopt),
          storage::UnmatchedDataIn(files, data_dir)};
}

replica::Fork WithRunningMembers(replica::Fork fork, const Survey& survey) {
  for (const MemberReport& report : survey.members) {
    if (report.details() != nullptr) fork.NoteRunning(report.details()->timeline_status);
  }
  for (const replica::TimelineStatus& each : survey.unlisted) fork.NoteRunning(each);
  return fork;
}

bool DiagnoseOwnData(const Survey& survey, const OwnData& data, std::vector<Finding>& found) {
  for (const std::string& path : data.unmatched) {
    found.push_back(Warning(
        kinds::kDataSetAside,
        "this machine's member was too far behind to compare its history, and has set its data "
        "aside in " +
            path,
        "If it was only down for long, delete that directory. If a disk was rolled back, it may "
        "hold writes that the cluster lacks: first run `pintle salvage FILE --data-dir " +
            base::ShellWord(path) + "`."));
  }
  if (data.fork && data.has_yielded()) {
    const replica::Fork fork = WithRunningMembers(*data.fork, survey);
    // The other findings would advise a start or a recovery, or say the same again.
    std::erase_if(found, [](const Finding& each) {
      return each.kind.topic == "timeline" || each.kind.topic == "quorum";
    });
    found.insert(found.begin(), Problem(kinds::kTimelinesMet, fork.Text(), fork.Advice()));
    if (data.fork->is_refounding()) found.front().remedy = Finding::Remedy::kRecovery;
    if (survey.members.empty() && !data.fork->CanResume()) {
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
  const std::vector<replica::TimelineStatus> timelines = survey.Timelines();
  Successor cluster{.name = "the cluster"};
  if (!data.identity || timelines.empty()) return cluster;
  cluster.epochs = timelines.front().epochs.chain;
  // Comparing entries also finds a fork within an epoch, as after a memory image was resumed twice.
  cluster.is_running = !(data.has_yielded() && data.fork->reuses_revisions());
  cluster.is_latest =
      cluster.is_running && std::ranges::any_of(survey.members, [&](const MemberReport& each) {
        return each.details() != nullptr && each.details()->timeline_status.restored_latest &&
               each.details()->timeline_status.timeline.id == timelines.front().timeline.id;
      });
  return cluster;
}

std::optional<replica::Timeline> StoredTimeline(offline::StoppedMember& data) {
  if (!data.Meta(replica::kMembersMeta).ok()) return std::nullopt;
  replica::Timeline timeline = replica::FirstTimeline(data.identity().cluster_id);
  const absl::StatusOr<std::string> stored = data.Meta(replica::kTimelineMeta);
  if (stored.ok() && !DecodeTimeline(*stored, timeline)) return std::nullopt;
  return timeline;
}

OwnHistory HistoryOf(const offline::StoppedMember& data, const replica::Member& replayed,
                     const std::optional<replica::Timeline>& stored) {
  const std::shared_ptr<const kv::ReadView> view = replayed.view();
  const bool is_empty =
      view->revision() <= 1 && view->Leases().empty() && view->auth().revision() <= 1;
  return {.revision = view->revision(),
          .epochs = data.ReplayedEpochs(),
          .is_final = true,
          .is_unused = is_empty || (stored && stored->is_pending())};
}

replica::WriteCount WritesLackedBy(const Successor& successor, const OwnHistory& own) {
  return WritesOnlyIn(own.epochs, successor.epochs);
}

int64_t WritesAfterLatest(const Successor& successor, const replica::EpochChain& own) {
  const replica::Epoch* const restore = RestoreEpochOf(successor);
  const replica::Relation relation = Compare(own, successor.epochs);
  if (!successor.is_latest || relation.common_epoch == 0 ||
      (successor.is_running && (restore == nullptr || relation.common_epoch >= restore->number)))
    return 0;
  const replica::Position& latest = restore == nullptr ? successor.epochs.end : restore->parent_end;
  return relation.common.revision == latest.revision ? WritesAfter(relation, own) : 0;
}

replica::EpochChain BeforeRestoreOf(const Successor& successor, const replica::EpochChain& own) {
  const replica::Epoch* const restore = RestoreEpochOf(successor);
  for (const replica::Epoch& each : own.epochs) {
    if (restore != nullptr && each.began > restore->began &&
        each.parent_end.revision >= restore->parent_end.revision)
      return own.Until(each.number - 1, each.parent_end);
  }
  return own;
}

// The count of writes is not enough, because users, roles and leases take no revision. A member
// that runs may still take writes, and a backup may have lost values of the history that it names.
bool MayLackWrites(const Successor& successor, const OwnHistory& own) {
  const replica::Relation relation = Compare(own.epochs, successor.epochs);
  // Without a common epoch the writes cannot be counted, and none of them is known to be shared.
  if (!own.epochs.empty() && relation.common_epoch == 0 && own.revision > 1) return true;
  const bool is_within = relation.is_within();
  const bool is_contained = is_within && own.is_final && successor.is_running;
  return WritesLackedBy(successor, own).writes > 0 || !(own.is_unused || is_contained);
}

}  // namespace pintle::server::health
