// Letting a member found a cluster without waiting for the other initial members or the archive.
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/membership_rules.h"
#include "server/cli/member/procedures.h"
#include "server/process/startup/founding.h"

namespace pintle::server::cli {

absl::StatusOr<Plan> PlanStartEmpty(const Installation& installation, const Connector& connector) {
  const Config& config = installation.config;
  PINTLE_RETURN_IF_ERROR(CheckMayStartEmpty(config, WouldFoundCluster(config)));
  if (const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector); survey.ok())
    PINTLE_RETURN_IF_ERROR(CheckNoMemberHasData(*survey, config.initial_advertise_peer_urls));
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
