// Membership changes through etcd's API, and waiting for their effect. Blocks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/client/client.h"
#include "server/cli/client/survey.h"
#include "server/cli/core/plan.h"

namespace pintle::server::cli {

using AdminClient = std::shared_ptr<Client>;

// FAILED_PRECONDITION: authentication is enabled, and the client is not root.
absl::Status CheckIsRoot(Client& client);

// A client of a member other than `avoided`, which has checked that it acts as root, and that
// writes commit.
absl::StatusOr<AdminClient> ConnectAsRoot(const Connector& connector, const Survey& survey,
                                          uint64_t avoided);

Step RemoveMemberStep(const AdminClient& client, const MemberReport& report);
Step AddMemberStep(const AdminClient& client, const std::string& name,
                   const std::vector<std::string>& peer_urls, bool is_learner);

// Surveys the cluster until `pending`, which describes what is still missing, returns nullopt. It
// fails if the member exits, and after an hour.
Step WaitStep(const std::string& description, const Supervisor& supervisor,
              const Connector& connector, const std::vector<std::string>& peer_urls,
              uint64_t cluster_id,
              std::function<std::optional<std::string>(const Survey&)> pending);

}  // namespace pintle::server::cli
