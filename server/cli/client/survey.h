// Takes a survey: asks the members about themselves, in parallel. Blocks for a few seconds at
// most. It needs neither a quorum nor an etcd user.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/client/connector.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

using health::MemberReport;
using health::Survey;
using health::VoterCount;

// By name, ID, or the address that `config` has for the name. Null: there is no such member.
const MemberReport* FindByName(const Survey& survey, const std::string& name, const Config& config);

// What the member that listens there publishes. After Connector::UseClientPorts, it is a client
// URL.
absl::StatusOr<health::MemberFacts> FetchFacts(const Connector& connector,
                                               const std::string& peer_url);

// See health::GatherSurvey.
absl::StatusOr<Survey> TakeSurvey(const Connector& connector,
                                  const std::vector<std::string>& peer_urls, uint64_t cluster_id);

// The cluster that this machine's data belongs to or, without data, that its settings name.
absl::StatusOr<Survey> SurveyOwnCluster(const Installation& installation,
                                        const Connector& connector);

// Through the client ports of `endpoints` and of the members that they list, which needs root if
// authentication is on. Each report's `url` is a client URL.
absl::StatusOr<Survey> SurveyAsClient(const Connector& connector,
                                      const std::vector<std::string>& endpoints);

// A trial changes nothing, so it is repeated after an election. `attempt` gets the time left.
absl::Status RetryTrial(absl::FunctionRef<absl::Status(absl::Duration)> attempt);
absl::Status SendTrialWrite(Client& client, absl::Duration timeout);
// Has the member at `peer_url` make that write, which needs no login. UNIMPLEMENTED: its release
// cannot.
absl::Status AskForTrialWrite(const Connector& connector, const std::string& peer_url);

}  // namespace pintle::server::cli
