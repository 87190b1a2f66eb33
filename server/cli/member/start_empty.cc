// Letting a member found a cluster without waiting for the other initial members or the archive.
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/procedures.h"
#include "server/process/config/join_record.h"
#include "server/process/startup/founding.h"

namespace pintle::server::cli {

absl::StatusOr<Plan> PlanStartEmpty(const Installation& installation, const Connector& connector) {
  const Config& config = installation.config;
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
  if (!WouldFoundCluster(config)) {
    return Obstacle(config.data_dir + " is not empty",
                    "To start without that data, stop the member and move the data away.");
  }
  if (const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
      survey.ok()) {
    const MemberReport* own = survey->FindByUrls(config.initial_advertise_peer_urls);
    if (own == nullptr || own->has_started()) {
      return Obstacle("a member that responds has this cluster's data",
                      "To keep that data, follow the advice of `pintle status`. To give it up, "
                      "first stop that member and move its data away.");
    }
  }
  PINTLE_RETURN_IF_ERROR(CheckWritable(config.data_dir));
  Plan plan{.is_dangerous = true};
  plan.steps.push_back(
      {absl::StrCat("let ", config.name,
                    " found an empty cluster, whatever the archive or the other members have"),
       [&installation] {
         PINTLE_RETURN_IF_ERROR(CreateDirectories(installation));
         return RequestEmptyStart(installation.config);
       }});
  plan.notes.emplace_back(
      "If the member is waiting, it now starts. Otherwise start it before the machine reboots.");
  if (config.initial_cluster.size() > 1)
    plan.notes.emplace_back("Do the same on a majority of the members.");
  return plan;
}

}  // namespace pintle::server::cli
