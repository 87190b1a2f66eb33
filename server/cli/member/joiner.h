// Who this machine is to become, and where the cluster is that it joins. Blocks.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/client/survey.h"
#include "server/cli/member/procedures.h"
#include "server/process/config/join_record.h"

namespace pintle::server::cli {

struct NewMember {
  Config config;
  JoinRecord record;
  Survey survey{};

  const std::vector<std::string>& urls() const { return config.initial_advertise_peer_urls; }
};
absl::StatusOr<NewMember> DescribeNewMember(const Installation& installation,
                                            const Connector& connector, const JoinRequest& request);

// The settings as they are with this record. An error if they name another member.
absl::StatusOr<Config> ConfigWith(const Installation& installation, const JoinRecord& record);

}  // namespace pintle::server::cli
