// Whether an initial member with an empty data directory may start, by what the other initial
// members say. An empty directory is no evidence that the cluster is new: the disk may be lost, or
// not mounted. Pure; docs/decisions/0039-founding.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::replica {

// With neither, the member may have data, as while it rebuilds its store.
struct MemberListResponse {
  std::optional<JoinFacts> facts{};
  bool has_no_data = false;
  uint64_t token = 0;  // member_ids.h
};

struct Founder {
  uint64_t cluster_id = 0;
  uint64_t id = 0;
  // It is about to be restored from a backup, like the others, which may have finished already.
  bool restores = false;
  uint64_t token = 0;  // member_ids.h
};

// Of one other initial member.
struct FounderResponse {
  uint64_t id = 0;
  std::string name;
  absl::StatusOr<MemberListResponse> body;
};

enum class Founding : uint8_t {
  kNewCluster,   // no initial member has data
  kLateFounder,  // the others have founded the cluster, and still expect this member
};

// `others`: all other initial members, asked in one round. UNAVAILABLE: ask again.
// FAILED_PRECONDITION: the cluster exists, and does not expect a member without data.
absl::StatusOr<Founding> DecideFounding(const Founder& self,
                                        const std::vector<FounderResponse>& others);

}  // namespace pintle::server::replica
