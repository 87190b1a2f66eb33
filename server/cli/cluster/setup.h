// `pintle cluster create` and `join`: from a machine with the package to a running member
// (docs/decisions/0043-joining.md). Every step can be repeated. Blocks.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/cli/command/context.h"

namespace pintle::server::cli {

// What the operator has said about a new cluster. Empty: nothing.
struct ClusterSettings {
  std::string role;  // "store" or "control-plane"
  std::string archive;
  std::string archive_credentials_file;
  std::vector<std::string> tls_san;
};

struct SetupRequest {
  bool may_create = false;
  ClusterSettings settings;
  std::string name;                 // empty: the one that the machine has had, or its address
  std::vector<std::string> hosts;   // empty: the machine's address is found out
  std::vector<std::string> others;  // hosts at which the cluster is, or may be
  bool check_address = true;
  std::string token;
  absl::Duration token_ttl;
  absl::Time deadline;  // monotonic, for the other machines
};

absl::Status SetUpMachine(Context& context, SetupRequest request);

}  // namespace pintle::server::cli
