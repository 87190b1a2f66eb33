// Finds the client URL of the member that owns a data directory. An advertised URL may lead to a
// load balancer or to another cluster, even one with the same IDs. Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/client/connector.h"
#include "server/convert/takeover/layout.h"

namespace pintle::server::cli {

// `given` if it is not empty; else the advertised URLs, then those that the member listens on.
std::vector<std::string> CandidateUrls(const Config& config, const std::string& given);

enum class Proof : uint8_t {
  kIds,    // needs no quorum
  kWrite,  // a lease that is granted there also shows in the directory's WAL
};
absl::StatusOr<std::shared_ptr<Client>> ConnectToEtcd(const Connector& connector,
                                                      const std::vector<std::string>& urls,
                                                      const takeover::Place& etcd, Proof proof);
absl::StatusOr<std::shared_ptr<Client>> ConnectToPintle(const Connector& connector,
                                                        const std::vector<std::string>& urls,
                                                        const std::string& data_dir);

// Grants a short lease, which changes no key and no revision, and returns its ID.
absl::StatusOr<int64_t> WriteThroughQuorum(Client& client);

}  // namespace pintle::server::cli
