// pintle upgrade hold and pintle upgrade finish: keep the cluster's feature level, or raise it now.
#include <google/protobuf/empty.pb.h>

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/command/functions.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/status/upgrade_state.h"
#include "server/etcd/cluster/downgrade.h"

namespace pintle::server::cli {
namespace {

// Longer than a member waits for its entry, so that the member's error arrives.
constexpr absl::Duration kLevelCallTimeout = absl::Seconds(10);

struct SurveyedUpgrade {
  Survey survey;
  UpgradeState state;
};

absl::StatusOr<SurveyedUpgrade> SurveyUpgrade(const Installation& member,
                                              const Connector& connector) {
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(member, connector));
  if (const auto state = UpgradeState::Of(survey)) return SurveyedUpgrade{survey, *state};
  return Obstacle("no member reports the cluster's feature level", "`pintle status` shows why.");
}

absl::Status CheckCanHold(const UpgradeState& state) {
  if (!state.is_finished()) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("the upgrade is finished: the feature level is ", state.level,
                   " already, and never falls"),
      "To return to the previous release, restore a backup with it (docs/upgrades.md).");
}

// The hold is etcd's downgrade, so members of the previous release can set and keep it too.
absl::Status SetHold(Client& client, bool holds) {
  using etcdserverpb::DowngradeRequest;
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  if (holds && status.downgradeinfo().enabled()) return absl::OkStatus();
  DowngradeRequest request;
  request.set_action(holds ? DowngradeRequest::ENABLE : DowngradeRequest::CANCEL);
  request.set_version(etcd::VersionBefore(status.storageversion()).value_or(""));
  return client
      .Call<etcdserverpb::DowngradeResponse>("Maintenance/Downgrade", request, kLevelCallTimeout)
      .status();
}

// A member that has only just restarted takes a moment to connect, and to publish its release.
absl::Status RaiseLevelNow(Client& client) {
  using google::protobuf::Empty;
  const absl::Time deadline = base::MonotonicNow() + absl::Seconds(5);
  while (true) {
    const absl::Status status =
        client.Call<Empty>(etcd::kFinishUpgradeMethod, Empty(), kLevelCallTimeout).status();
    const bool may_pass = absl::IsFailedPrecondition(status) || absl::IsUnavailable(status);
    if (!may_pass || base::MonotonicNow() > deadline) return status;
    absl::SleepFor(absl::Milliseconds(200));
  }
}

absl::StatusOr<Plan> PlanHold(const Installation& member, const Connector& connector, bool holds) {
  PINTLE_ASSIGN_OR_RETURN(const SurveyedUpgrade now, SurveyUpgrade(member, connector));
  if (holds) PINTLE_RETURN_IF_ERROR(CheckCanHold(now.state));
  PINTLE_ASSIGN_OR_RETURN(const AdminClient client, ConnectAsRoot(connector, now.survey, 0));
  if (now.state.is_held == holds) return Plan{.notes = {now.state.Text()}};
  const auto run = [client, member, connector, holds]() -> absl::Status {
    PINTLE_RETURN_IF_ERROR(SetHold(*client, holds));
    if (!holds) return absl::OkStatus();
    // The day may have ended meanwhile.
    PINTLE_ASSIGN_OR_RETURN(const SurveyedUpgrade after, SurveyUpgrade(member, connector));
    return CheckCanHold(after.state);
  };
  if (!holds)
    return Plan{.steps = {{"cancel the hold", run}},
                .notes = {"`pintle status` shows when the level rises."}};
  return Plan{.steps = {{absl::StrCat("hold the feature level at ", now.state.level), run}},
              .notes = {"A rollback stays possible until `pintle upgrade finish`."}};
}

absl::StatusOr<Plan> PlanFinish(const Installation& member, const Connector& connector) {
  PINTLE_ASSIGN_OR_RETURN(const SurveyedUpgrade now, SurveyUpgrade(member, connector));
  const UpgradeState& state = now.state;
  if (state.is_finished())
    return state.is_held ? PlanHold(member, connector, /*holds=*/false)
                         : Plan{.notes = {state.Text()}};
  if (!state.obstacles.empty()) {
    return Obstacle("the upgrade cannot be finished: it is waiting for " + state.ObstaclesText(),
                    "Every member must run this release. Upgrade or start it, or remove it with "
                    "`pintle member remove`.");
  }
  PINTLE_ASSIGN_OR_RETURN(const AdminClient client, ConnectAsRoot(connector, now.survey, 0));
  return Plan{.warnings = {"after this, the previous release can no longer run as a member"},
              .steps = {{absl::StrCat("raise the feature level from ", state.level, " to ",
                                      state.newest_level),
                         [client] { return RaiseLevelNow(*client); }}},
              .notes = {"The upgrade is finished."},
              .is_dangerous = true};
}

}  // namespace

absl::Status UpgradeHoldCommand(CLI::App& app, Context& context) {
  bool cancels = false;
  app.add_flag("--cancel", cancels, "Let the level rise by itself again");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure([cancels](const Installation& member, const Connector& connector) {
    return PlanHold(member, connector, /*holds=*/!cancels);
  });
}

absl::Status UpgradeFinishCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure(PlanFinish);
}

}  // namespace pintle::server::cli
