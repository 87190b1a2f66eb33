// Whether a command may change the members, or recover from a lost quorum. Pure. Errors are
// FAILED_PRECONDITION, with advice.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// An error unless the cluster can change its members.
absl::Status CheckQuorum(const Survey& survey);

// Counting `self`, whether it runs or not.
bool MajorityRuns(const Survey& survey, uint64_t self);
// An error if the cluster needs no recovery, or does not list `self`.
absl::StatusOr<const MemberReport*> FindSurvivor(const Survey& survey, uint64_t self);
// An error unless `own`, which responds, is the member to recover.
absl::Status CheckSurvivor(const Survey& survey, const MemberReport& own);

}  // namespace pintle::server::health
