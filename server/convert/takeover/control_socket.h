// How `pintle migrate` talks to the standby: a Unix socket in the migration's directory, with one
// JSON request and one response per connection.
//
//   {"do": "status"}              {"stage": "waiting"}, {"stage": "converting", "done", "all"} or
//                                 {"stage": "following", "revision", "caught_up"}, with
//                                 "auth_revision" if authentication is enabled; each with
//                                 "network" and "ports"
//   {"do": "adopt", "tokens", "auth_revision"}   the status; "tokens" maps each to its user
//   {"do": "convert"}             the status; the snapshot file is complete
//   {"do": "hash", "revision"}    {"hash", "compact_revision"}
//   {"do": "leases"}              the status; kLeasesFile is written
//   {"do": "auth"}                the status; kAuthFile is written
//   {"do": "peers"}               the status; it has connected to its peers
//   {"do": "client"}              the status; it has accepted a TLS client on the attached socket
//   {"do": "inherit"}             the status; etcd's listening sockets are attached
//   {"do": "quit"}                the status
//
// Any response may be {"error"} instead.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/storage/descriptor.h"

namespace pintle::server::takeover {

struct ControlRequest {
  void Respond(const nlohmann::json& response) const;

  storage::Descriptor connection;
  nlohmann::json body;
  std::vector<storage::Descriptor> sockets;
};

class ControlListener {
 public:
  static absl::StatusOr<ControlListener> Open(const std::string& data_dir);

  // Does not wait for a connection.
  std::optional<ControlRequest> Take() const;

 private:
  storage::Descriptor socket_;
};

// UNAVAILABLE: no standby responds.
absl::StatusOr<nlohmann::json> AskStandby(const std::string& data_dir,
                                          const nlohmann::json& request,
                                          absl::Duration timeout = absl::Seconds(30),
                                          const std::vector<storage::Descriptor>& sockets = {});

}  // namespace pintle::server::takeover
