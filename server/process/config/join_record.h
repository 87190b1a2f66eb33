// JoinRecord: as whom this machine has joined its cluster, and where it has found it. Commands
// write it into the data directory, so that the configuration file and the keyring can be the same
// on all machines. It outlives a replacement of the member's data. Format:
// docs/formats/data-dir.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/config/config.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server {

struct JoinRecord {
  std::string name{};
  std::vector<std::string> hosts{};  // empty: the settings describe the member
  // The keyring's first host for `name`, if any. A keyring that is issued with another one wins.
  std::string listed_host{};
  std::vector<std::string> peer_urls{};  // empty: the cluster began on this machine
  uint64_t replaces = 0;                 // the ID of the member whose place it takes
  bool is_unfinished = false;            // `pintle cluster create` has not stored its token yet
};

std::string JoinRecordPath(const Config& config);
std::string ToText(const JoinRecord& record);
// nullopt: there is none. FAILED_PRECONDITION: it is corrupt.
absl::StatusOr<std::optional<JoinRecord>> ReadJoinRecord(const Config& config);

// These can be repeated. A member that has joined never founds a cluster.
void ApplyJoinRecord(Config& config, const JoinRecord& record);
absl::Status UseJoinRecord(Config& config, const std::optional<keyring::Keyring>& keyring);

}  // namespace pintle::server
