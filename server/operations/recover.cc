// Recovery from quorum loss: one start with force-new-cluster, on the newest survivor.
#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/operations/cluster_changes.h"
#include "server/operations/data_files.h"
#include "server/operations/procedures.h"
#include "server/operations/settings_files.h"
#include "server/operations/unit.h"

namespace pintle::server::operations {
namespace {

constexpr char kAfterRecovery[] =
    "The member is the cluster's only one. On each other machine, run `pintle member replace NAME` "
    "or `pintle member add NAME=ADDRESS`.";

bool IsAlone(const Survey& survey, uint64_t self) {
  return survey.members.size() == 1 && survey.Find(self) != nullptr && survey.HasQuorum();
}

absl::Status CheckMayRecover(const Survey& survey, uint64_t self) {
  const auto count = [&](auto&& predicate) {
    return std::ranges::count_if(survey.members, predicate);
  };
  const auto voters = count([](const MemberReport& each) { return each.votes(); });
  const auto responding =
      count([](const MemberReport& each) { return each.votes() && each.responds; });
  if (survey.HasQuorum())
    return Obstacle("the cluster has a quorum, so it needs no recovery",
                    "To replace a lost member, use `pintle member replace`.");
  if (2 * responding > voters) {
    return Obstacle(
        "a majority of the members is running, but has no leader",
        "Wait for the election, and check the network between the members and their logs.");
  }
  const MemberReport* own = survey.Find(self);
  if (own == nullptr)
    return Obstacle("this member was removed from the cluster",
                    "Run this command on a current member.");
  if (!own->responds) {
    return Obstacle(
        "this member is not running, so its log cannot be compared with the other survivors'",
        "Start it (`systemctl start --no-block pintle`), and run this command again.");
  }
  if (survey.LagOf(*own) == 0) return absl::OkStatus();
  const std::string newest = survey.Newest()->label();
  return Obstacle(
      absl::StrCat(newest, " is ", survey.LagOf(*own), " log entries ahead of this member"),
      absl::StrCat("Run this command on ", newest, "."));
}

// The flag applies once, and this file records that an earlier recovery has used it.
Step ForgetEarlierRecovery(const std::string& marker) {
  return {"forget the earlier recovery",
          [marker] { return storage::MakePosixFileSystem()->Remove(marker); }};
}

}  // namespace

absl::StatusOr<Plan> PlanRecover(const Settings& settings, const Connector& connector) {
  const Config& config = settings.config;
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  if (!identity) {
    return Obstacle("found no member's data in " + config.data_dir,
                    "Run this command as root on a surviving member. If none survives, use `pintle "
                    "snapshot restore`.");
  }
  const uint64_t self = identity->member_id;
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(settings, connector);
  Plan plan;
  if (survey.ok() && IsAlone(*survey, self)) {
    PINTLE_RETURN_IF_ERROR(PlanStartMode(settings, config.initial_cluster_state, false, plan));
    plan.notes.emplace_back(kAfterRecovery);
    return plan;
  }
  if (survey.ok()) {
    PINTLE_RETURN_IF_ERROR(CheckMayRecover(*survey, self));
  } else if (!config.force_new_cluster) {  // else an earlier run has done the checks
    return Obstacle("this member is not running, so the state of the cluster is unknown",
                    "Start it (`systemctl start --no-block pintle`), and run this command again.");
  }

  PINTLE_RETURN_IF_ERROR(PlanStartMode(settings, config.initial_cluster_state, true, plan));
  const std::string marker = OwnDataDir(config) + "/member/forced";
  if (storage::MakePosixFileSystem()->Exists(marker))
    plan.steps.push_back(ForgetEarlierRecovery(marker));
  if (!settings.has_unit || settings.config_file.empty()) {
    plan.notes.emplace_back("Restart the member now. Then run this command again, to finish.");
    return plan;
  }
  plan.steps.push_back(StopUnit());
  plan.steps.push_back(StartUnit());
  plan.steps.push_back(WaitStep("wait until the member leads alone", connector,
                                config.initial_advertise_peer_urls, identity->cluster_id,
                                [self](const Survey& now) -> std::optional<std::string> {
                                  if (IsAlone(now, self)) return std::nullopt;
                                  return "the member is replaying its log";
                                }));
  Settings forced = settings;
  forced.config.force_new_cluster = true;
  PINTLE_RETURN_IF_ERROR(PlanStartMode(forced, config.initial_cluster_state, false, plan));
  plan.notes.emplace_back(kAfterRecovery);
  return plan;
}

}  // namespace pintle::server::operations
