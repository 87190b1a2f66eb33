// ClaimExpressions: the CEL of one issuer in an AuthenticationConfiguration. Immutable; any thread.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "object/json.h"
#include "server/kube/cel/program/program.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

class ClaimExpressions {
 public:
  // `issuer`: an element of the list `jwt`.
  static absl::StatusOr<std::shared_ptr<const ClaimExpressions>> Compile(const Json& issuer);

  // Sets what expressions give of the user. False: a rule does not hold, or an expression failed.
  bool Apply(const Json& claims, User& user) const;

 private:
  std::vector<cel::ProgramPtr> claim_rules_, user_rules_;
  cel::ProgramPtr username_, uid_, groups_;  // null: from a claim
  std::vector<std::pair<std::string, cel::ProgramPtr>> extra_;
};

}  // namespace pintle::server::kube
