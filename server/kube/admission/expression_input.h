// ExpressionInput: one write, as the CEL expressions of a policy or a webhook see it. What it is
// given outlives it. Thread: the exchange's.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "object/model/cel/library/authorizer.h"
#include "object/model/kinds/apiserver/admission_expressions.h"
#include "server/kube/admission/admission_request.h"
#include "server/kube/admission/matched_version.h"

namespace pintle::server::kube {

using PolicyVariables = std::map<std::string, AdmissionExpression, std::less<>>;

class ExpressionInput final : private cel::LazyFields {
 public:
  // `attributes`: the variable `request`.
  ExpressionInput(const AdmissionRequest& request, const VersionedObjects& objects,
                  const Json& attributes, const Json& params, const PolicyVariables& variables,
                  cel::Budget& budget);
  ExpressionInput(const ExpressionInput&) = delete;
  ExpressionInput& operator=(const ExpressionInput&) = delete;

  // An error says which expression it is about. The value lives no longer than this.
  cel::Value Evaluate(const AdmissionExpression& expression);
  // True if all hold. One that is false decides, even beside one that fails.
  cel::Value AllHold(const std::vector<AdmissionExpression>& conditions);

 private:
  std::optional<cel::Value> Find(std::string_view name) override;

  const cel::DecideAccess decide_;
  const PolicyVariables& variables_;
  std::vector<cel::Value> values_;  // by AdmissionVariable
  std::map<std::string_view, cel::Value> evaluated_;
  cel::Budget& budget_;
};

}  // namespace pintle::server::kube
