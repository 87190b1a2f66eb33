// Survey: what the members say about themselves, asked in parallel. Blocks for a few seconds at
// most. It needs neither a quorum nor an etcd user.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/replica/membership/member_list.h"
#include "server/tools/client/connector.h"

namespace pintle::server::tools {

struct MemberMetrics {
  std::string release;  // empty: before 1.0.0
  bool has_leader = false;
  bool is_leader = false;
  bool disk_full = false;
  uint64_t used_bytes = 0;
  uint64_t quota_bytes = 0;  // 0: none
  std::set<std::string> alarms;

  std::string ReleaseText() const { return release.empty() ? "before 1.0.0" : release; }
};
MemberMetrics ParseMetrics(const std::string& text);

struct MemberReport {
  replica::ClusterMember member;
  bool responds = false;
  uint64_t applied = 0;
  std::optional<MemberMetrics> metrics;
  std::string error;  // why it does not respond, or why its metrics are missing

  bool votes() const { return !member.is_learner && !member.promotes_itself; }
  bool has_started() const { return member.data_dir != storage::DataDirId{}; }
  // Its name or, until it has started, its ID.
  std::string label() const;
};

struct VoterCount {
  size_t total = 0;
  size_t responding = 0;

  bool majority_responds() const { return 2 * responding > total; }
};

struct Survey {
  uint64_t cluster_id = 0;
  replica::MemberList list;  // the newest
  std::vector<MemberReport> members;

  bool HasQuorum() const;
  VoterCount CountVoters(const MemberReport* except = nullptr) const;
  // The responding member that has applied the most; null: none responds.
  const MemberReport* Newest() const;
  uint64_t LagOf(const MemberReport& report) const;
  // These return null if there is no such member.
  const MemberReport* Find(uint64_t id) const;
  const MemberReport* FindByUrls(const std::vector<std::string>& peer_urls) const;
  const MemberReport* FindByData(const storage::DataDirIdentity& identity) const;
  // By name, ID, or the address that `config` has for the name.
  const MemberReport* FindByName(const std::string& name, const Config& config) const;
};

// Starts with `peer_urls`, and goes on to the members that those know. If `cluster_id` is not 0,
// other clusters are ignored. UNAVAILABLE: no member responds.
absl::StatusOr<Survey> TakeSurvey(const Connector& connector,
                                  const std::vector<std::string>& peer_urls, uint64_t cluster_id);

// The cluster that this machine's data belongs to or, without data, that its settings name.
absl::StatusOr<Survey> SurveyOwnCluster(const Installation& installation,
                                        const Connector& connector);

// An error, with advice, unless the cluster can change its members.
absl::Status CheckQuorum(const Survey& survey);

}  // namespace pintle::server::tools
