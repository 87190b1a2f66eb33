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
  bool replaced_is_configured = false;  // in initial-cluster
};

struct JoinSteps {
  const MemberReport* own = nullptr;  // listed at the joiner's URLs
  const MemberReport* old = nullptr;  // to be removed
  bool keeps_data = false;

  bool adds() const { return own == nullptr || own == old; }
};
// Errors are FAILED_PRECONDITION, with advice.
absl::StatusOr<JoinSteps> DecideJoin(const Survey& survey, const Joiner& self);

// What is still missing; nullopt: the member at `urls` has joined.
std::optional<std::string> JoinProgress(const Survey& survey, const std::vector<std::string>& urls);

}  // namespace pintle::server::health
