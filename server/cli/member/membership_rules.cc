#include "server/cli/member/membership_rules.h"

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/health/quorum_rules.h"
#include "server/process/config/join_record.h"

namespace pintle::server::cli {

using health::MemberReport;
using health::Survey;
using health::VoterCount;

namespace {

absl::Status CheckQuorumRemains(const Survey& survey, const MemberReport& removed) {
  const VoterCount voters = survey.CountVoters(&removed);
  if (voters.majority_responds()) return absl::OkStatus();
  return Obstacle(absl::StrCat("without ", removed.label(), ", the cluster would have no quorum"),
                  voters.total == 0 ? "Add another member first."
                                    : "Start or remove the members that are down first.");
}

void CheckRepairsAreDone(const Survey& survey, const MemberReport& removed, Plan& plan) {
  if (!removed.has_started()) return;
  for (const MemberReport& other : survey.members) {
    if (&other == &removed || other.details() == nullptr || !other.details()->damage.any())
      continue;
    plan.losses.push_back({absl::StrCat("the store of ", other.label(), " is damaged, and ",
                                        removed.label(), " may have the only copy of a record"),
                           "Start all members, and wait until `pintle status` shows no damage."});
  }
}

// How this machine's data relates to the restore that the cluster's timeline began with.
enum class DataSinceRestore : uint8_t {
  kUnaffected,  // the cluster was not restored, or the data is on its timeline
  kMissing,
  kOlder,
  kPending,  // it was restored too, but has never met a majority with the same state
};

DataSinceRestore CompareWithRestore(const Survey& survey, ReadOwnTimeline read_own) {
  const std::vector<replica::TimelineStatus> timelines = survey.Timelines();
  if (timelines.empty() || timelines.front().timeline.kind != replica::Timeline::Kind::kRestored)
    return DataSinceRestore::kUnaffected;
  const std::optional<replica::Timeline> own = read_own();
  if (!own) return DataSinceRestore::kMissing;
  if (own->is_pending()) return DataSinceRestore::kPending;
  return own->id == timelines.front().timeline.id ? DataSinceRestore::kUnaffected
                                                  : DataSinceRestore::kOlder;
}

}  // namespace

absl::StatusOr<Plan> DecideRemoval(const Survey& survey, const std::string& name,
                                   const MemberReport* removed) {
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  if (removed == nullptr) {
    return Obstacle(
        "the cluster has no member named " + name,
        "`pintle status` lists the members. One that has never started has only an ID.");
  }
  PINTLE_RETURN_IF_ERROR(CheckQuorumRemains(survey, *removed));
  Plan plan{.is_dangerous = true};
  CheckRepairsAreDone(survey, *removed, plan);
  return plan;
}

absl::Status CheckMayStartEmpty(const Config& config, bool is_empty) {
  if (!config.is_listed) {
    return Obstacle(
        "no list of initial members has this one, so it would found a cluster of its own",
        "Run `pintle cluster create --accept-data-loss` on one machine, and `pintle "
        "cluster join` on the others.");
  }
  if (!config.join_peer_urls.empty()) {
    return Obstacle(
        "this machine has joined a cluster, and founds none",
        absl::StrCat("Delete ", JoinRecordPath(config), ", and run this command again."));
  }
  if (config.initial_cluster_state == "existing") {
    return Obstacle("with initial-cluster-state=existing, the member founds no cluster",
                    "Set it to new, and run this command again.");
  }
  if (!is_empty) {
    return Obstacle(config.data_dir + " is not empty",
                    "To start without that data, stop the member and move the data away.");
  }
  return absl::OkStatus();
}

absl::Status CheckNoMemberHasData(const Survey& survey, const std::vector<std::string>& urls) {
  const MemberReport* own = survey.FindByUrls(urls);
  if (own != nullptr && !own->has_started()) return absl::OkStatus();
  return Obstacle("a member that responds has this cluster's data",
                  "To keep that data, follow the advice of `pintle status`. To give it up, "
                  "first stop that member and move its data away.");
}

bool JoinsAsLearner(const health::JoinSteps& steps) {
  const MemberReport* model = steps.adds() ? steps.old : steps.own;
  return model != nullptr && model->member.is_learner && !model->member.promotes_itself;
}

bool PrecedesRestore(const Survey& survey, const std::vector<std::string>& urls,
                     ReadOwnTimeline read_own) {
  const DataSinceRestore data = CompareWithRestore(survey, read_own);
  if (data != DataSinceRestore::kPending) return data == DataSinceRestore::kOlder;
  // The others never admit a member that has restored another state than theirs.
  const MemberReport* listed = survey.FindByUrls(urls);
  return listed != nullptr && !listed->has_started();
}

bool HasMissedRestore(const Survey& survey, const std::vector<std::string>& urls,
                      ReadOwnTimeline read_own) {
  if (!survey.HasQuorum() || survey.Timelines().size() != 1) return false;
  const MemberReport* listed = survey.FindByUrls(urls);
  if (listed != nullptr && listed->has_started()) return false;
  const DataSinceRestore data = CompareWithRestore(survey, read_own);
  return data == DataSinceRestore::kMissing || data == DataSinceRestore::kOlder;
}

Rejoin DecideRejoin(const Survey& survey, const std::vector<std::string>& urls,
                    const std::optional<storage::DataDirIdentity>& identity,
                    bool has_missed_restore) {
  // What another cluster says about this address is no reason to give up this machine's data.
  if (identity && survey.cluster_id != identity->cluster_id && !has_missed_restore)
    return Rejoin::kNotNeeded;
  const MemberReport* own = survey.FindByUrls(urls);
  const bool is_listed = own != nullptr && (!identity || identity->member_id == own->member.id);
  if (is_listed && own->has_started() && !(identity && survey.FindByData(*identity) == own))
    return Rejoin::kDataIsLost;
  if (has_missed_restore) return Rejoin::kNotListed;
  if (identity)
    return survey.list.WasRemoved(identity->member_id) ? Rejoin::kNotListed : Rejoin::kNotNeeded;
  if (own == nullptr) return Rejoin::kNotListed;
  return own->member.promotes_itself ? Rejoin::kAlreadyAdded : Rejoin::kNotNeeded;
}

}  // namespace pintle::server::cli
