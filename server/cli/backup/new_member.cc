#include "server/cli/backup/new_member.h"

#include <unistd.h>

#include <csignal>
#include <utility>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/startup/api_options.h"
#include "server/startup/founding.h"
#include "server/startup/tls_policies.h"

namespace pintle::server::cli {
namespace {

bool HasNeverRun(const Installation& installation, const Connector& connector) {
  if (IdentityOf(installation.config)) return false;
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  if (!survey.ok()) return true;
  const MemberReport* own = survey->FindByUrls(installation.config.initial_advertise_peer_urls);
  return own != nullptr && !own->has_started() && !own->member.promotes_itself;
}

}  // namespace

absl::StatusOr<NewMemberCheck> CheckIsNewMember(const Installation& installation,
                                                bool waits_for_members) {
  const Config& config = installation.config;
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(installation, {}));
  if (!HasNeverRun(installation, connector)) return NewMemberCheck{};
  if (!waits_for_members || !WouldFoundCluster(config)) return NewMemberCheck{.is_new = true};
  PINTLE_RETURN_IF_ERROR(KeepCertificates(config));
  PINTLE_ASSIGN_OR_RETURN(const TlsPolicies tls, MakeTlsPolicies(config));
  // The first process of a container gets no signal for which it has no handler.
  const auto handler = std::signal(SIGTERM, [](int number) { _exit(128 + number); });
  const auto sleep = [](absl::Duration pause) {
    absl::SleepFor(pause);
    return true;
  };
  auto port = AwaitFounding(config, {.peer_tls = tls.peers, .wait = sleep, .restores = true});
  std::signal(SIGTERM, handler);
  if (absl::IsFailedPrecondition(port.status())) return NewMemberCheck{};
  PINTLE_RETURN_IF_ERROR(port.status());
  return NewMemberCheck{.is_new = true, .port = *std::move(port)};
}

}  // namespace pintle::server::cli
