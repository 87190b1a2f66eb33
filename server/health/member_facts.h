// MemberFacts: what a member publishes about itself for the diagnosis, as JSON on its peer port
// (docs/formats/peers.md). It holds no secrets.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "server/archive/report.h"
#include "server/health/finding.h"
#include "server/replica/membership/restore_origin.h"
#include "server/replica/space_report.h"
#include "server/replica/timelines/timeline_status.h"
#include "server/replica/write_progress.h"

namespace pintle::server::health {

inline constexpr std::string_view kFactsPath = "/page/member";
// Makes the member try a write that changes nothing (server/health/trial_writer.h).
inline constexpr std::string_view kTrialWritePath = "/page/trial-write";

// By resource. The first key writes.
using KeyIds = std::map<std::string, std::vector<std::string>>;

// Of the member's store (damage.h).
struct Damage {
  uint64_t unreadable_records = 0;
  bool has_unknown_keys = false;
  bool is_corrupt = false;  // its content is wrong
  bool apply_waits = false;

  bool stops_member() const { return has_unknown_keys || is_corrupt || apply_waits; }
  bool any() const { return unreadable_records > 0 || stops_member(); }
};

struct Details {
  replica::TimelineStatus timeline_status{};
  std::optional<Finding> fork{};                  // with another timeline
  uint64_t stopped_member = 0;                    // by that fork
  std::map<std::string, std::string> settings{};  // that should be the same on all members
  std::vector<std::string> ignored_keys{};        // of the configuration file
  bool forces_new_cluster = false;
  std::optional<KeyIds> encryption{};  // nullopt: it serves no Kubernetes API
  std::string rotation_step{};         // "start" or "switch"; empty: none
  std::string rotation_id{};
  std::string downgrade_target{};
  bool is_repairing = false;
  Damage damage{};
  bool wants_archive = false;  // false with --archive=none
  std::optional<archive::Report> archive{};
  std::optional<replica::WriteProgress> progress{};
  std::map<uint64_t, std::string> links{};  // by peer: why there is no connection; empty: there is
  std::map<uint64_t, std::vector<std::string>> clones{};  // by peer: their source addresses

  // Release 1.2.0 does not publish these four. Level 5 is the highest that it supports.
  replica::RestoreOrigin restored{};
  uint32_t feature_level = 0;  // the cluster's
  uint32_t supported_level = 5;
  absl::Duration upgrade_wait{};  // until the cluster's level rises, if all members stay connected

  replica::SpaceReport space{};  // with only the budgets that are nearly full
  uint64_t auth_revision = 0;    // 0: a release up to 1.2.0
  // As in net/tls/expiring_clients.h.
  std::map<std::pair<std::string, std::string>, int64_t> expiring_clients{};

  // Ages, because the members' clocks may differ.
  absl::Duration uptime{};
  absl::Duration data_dir_age{};    // also after a restore; 0: a release up to 1.2.0
  absl::Duration check_interval{};  // of content checks; 0: none
  std::optional<absl::Duration> check_age{};
  absl::Duration backup_max_age{};
  std::optional<absl::Duration> backup_age{};
  std::optional<absl::Duration> archive_age{};  // of the newest restorable time

  // These need the disk, so they are measured in the background, after a request.
  bool is_measured = false;  // a moment ago
  std::optional<uint64_t> free_bytes{};
  std::vector<std::string> unreadable{};  // prefixes of resources, such as "/registry/secrets/"
  std::vector<std::string> plaintext{};   // likewise, of those that should be encrypted
};

struct MemberFacts {
  uint64_t applied = 0;
  uint64_t used_bytes = 0;
  std::string version{};  // of etcd's API
  std::string release{};  // empty: before 1.0.0
  std::string commit{};
  bool has_leader = false;
  bool is_leader = false;
  bool disk_full = false;
  uint64_t quota_bytes = 0;                  // 0: none
  std::map<std::string, uint64_t> alarms{};  // by type: the member that raised it, or 0
  std::optional<Details> details{};
  std::optional<std::string> member_list{};  // only on the client port: a MemberList in base64

  std::string ReleaseText() const { return release.empty() ? "before 1.0.0" : release; }
  // Its release is older than 1.3.0, so a member of this one does not connect to it.
  bool is_too_old() const {
    return !details || release.starts_with("1.1.") || release.starts_with("1.2.");
  }
};

nlohmann::json ArchiveJson(const archive::Report& report);
nlohmann::json ProgressJson(const replica::WriteProgress& progress);
nlohmann::json LinksJson(const Details& details);
std::string FactsJson(const MemberFacts& facts);
// nullopt: it is not a JSON object, or has a field of the wrong type.
std::optional<MemberFacts> ParseFacts(std::string_view json);

}  // namespace pintle::server::health
