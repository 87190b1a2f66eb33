#include "server/process/config/join_record.h"

#include <unistd.h>

#include <nlohmann/json.hpp>

#include "base/advice.h"
#include "base/bounded_json.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "server/process/config/keyring_config.h"

namespace pintle::server {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(JoinRecord, name, hosts, listed_host, peer_urls, replaces,
                                   is_unfinished)

std::string JoinRecordPath(const Config& config) { return config.data_dir + "/fixtures/joined"; }

std::string ToText(const JoinRecord& record) {
  return nlohmann::json(record).dump(1, ' ', false, nlohmann::json::error_handler_t::replace) +
         "\n";
}

absl::StatusOr<std::optional<JoinRecord>> ReadJoinRecord(const Config& config) {
  const std::string path = JoinRecordPath(config);
  if (access(path.c_str(), F_OK) != 0) return std::nullopt;
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadSmallFile(path));
  try {
    return base::ParseJson(text).get<JoinRecord>();
  } catch (const nlohmann::json::exception&) {
    return base::WithAdvice(absl::FailedPreconditionError(path + " is corrupt"),
                            "Delete it, and run `pintle member add NAME=ADDRESS` with this "
                            "member's name and address.");
  }
}

void ApplyJoinRecord(Config& config, const JoinRecord& record) {
  if (!record.hosts.empty()) SetIdentity(config, record.name, record.hosts);
  config.join_peer_urls = record.peer_urls;
  if (!record.peer_urls.empty()) config.initial_cluster_state = "existing";
}

absl::Status UseJoinRecord(Config& config, const std::optional<keyring::Keyring>& keyring) {
  PINTLE_ASSIGN_OR_RETURN(std::optional<JoinRecord> record, ReadJoinRecord(config));
  if (!record) return absl::OkStatus();
  if (keyring && !keyring->is_shared() && keyring->member == record->name) {
    const std::vector<std::string> issued = keyring->HostsOf(record->name);
    if (issued[0] != record->listed_host ||
        (!record->hosts.empty() && issued[0] == record->hosts[0]))
      record->hosts = issued;
  }
  ApplyJoinRecord(config, *record);
  return absl::OkStatus();
}

}  // namespace pintle::server
