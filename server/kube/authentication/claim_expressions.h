// ClaimExpressions: the CEL of one issuer in an AuthenticationConfiguration. Immutable; any thread.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/cel/program/program.h"
#include "object/model/document/json.h"
#include "server/kube/meta/model.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

class ClaimExpressions {
 public:
  // `issuer`: an element of the list `jwt`.
  static absl::StatusOr<std::shared_ptr<const ClaimExpressions>> Compile(const Json& issuer);

  // Sets what expressions give of the user. The error names the rule or expression that failed.
  absl::Status Apply(const Json& claims, User& user) const;

  struct Expression {
    cel::ProgramPtr program;  // null: none
    std::string text{}, message{};
  };

 private:
  std::vector<Expression> claim_rules_, user_rules_;
  Expression username_, uid_, groups_;  // without a program: from a claim
  std::vector<std::pair<std::string, Expression>> extra_;
};

// Whether the expression has claims.NAME, claims.?NAME or has(claims.NAME).
bool SelectsClaim(std::string_view expression, std::string_view name);

}  // namespace pintle::server::kube
