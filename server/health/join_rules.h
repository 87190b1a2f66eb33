// What `pintle member add` and `replace` do, and when they refuse. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/health/own_data.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// The machine that is to become a member.
struct Joiner {
  std::string name;
  std::vector<std::string> urls;
  OwnData data;
  bool precedes_restore = false;        // its data is from before the cluster was restored
  std::string replaced{};               // as the operator has named it; empty: none
  const MemberReport* named = nullptr;  // by `replaced`
  bool replaced_is_configured = false;  // in initial-cluster, or removed by an earlier run
};

struct JoinSteps {
  const MemberReport* own = nullptr;  // listed at the joiner's URLs
  const MemberReport* old = nullptr;  // to be removed
  bool keeps_data = false;

  bool adds() const { return own == nullptr || own == old; }
};
// Errors are FAILED_PRECONDITION, with advice.
absl::StatusOr<JoinSteps> DecideJoin(const Survey& survey, const Joiner& self);

// The member that `self` replaces if the operator names none: its own former one or else, with
// `any`, the only one that is down. Null: there is none. Never one that responds.
absl::StatusOr<const MemberReport*> FindLostMember(const Survey& survey, const Joiner& self,
                                                   bool any);

// What is still missing; nullopt: the member at `urls` has joined.
std::optional<std::string> JoinProgress(const Survey& survey, const std::vector<std::string>& urls);

}  // namespace pintle::server::health
