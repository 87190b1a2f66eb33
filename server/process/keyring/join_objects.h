// What `kubeadm join` expects to find in a cluster, which `kubeadm init` would have created. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace pintle::server::keyring {

struct JoinSettings {
  std::string server;     // "https://host:port", as nodes reach the API
  std::string ca_bundle;  // PEM
  std::string pod_cidr;   // may be empty
  std::string cluster_dns;
  std::string token_id, token_secret;
  absl::Time expiration;

  std::string endpoint() const { return server.substr(server.find("://") + 3); }
};

struct JoinObject {
  std::string collection;  // the URL path
  nlohmann::json object;
  // If the object exists: true merges this into it; false leaves the operator's version alone.
  bool merges = false;
};

// In the order of creation; the token comes last.
absl::StatusOr<std::vector<JoinObject>> JoinObjects(const JoinSettings& settings);

absl::StatusOr<std::string> JoinCommandLine(const JoinSettings& settings);

}  // namespace pintle::server::keyring
