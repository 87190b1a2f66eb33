// Kubernetes' authorizer library: authorizer.group('apps').resource('deployments').check('get').
// Values; the thread of whoever makes them.
#pragma once

#include <functional>
#include <string>

#include "object/model/cel/value.h"

namespace pintle::model::cel {

struct AccessQuestion {
  // Both empty: about the user of the request.
  std::string account_namespace{}, account_name{};
  std::string verb{};
  std::string path{};  // empty: about a resource
  std::string group{}, resource{}, subresource{}, name_space{}, name{};
  std::string field_selector{}, label_selector{};
  bool operator==(const AccessQuestion&) const = default;
};

struct AccessDecision {
  bool allowed = false;
  std::string reason{}, error{};
  bool operator==(const AccessDecision&) const = default;
};

using DecideAccess = std::function<AccessDecision(const AccessQuestion&)>;

// The variables `authorizer` and `authorizer.requestResource`. `decide` outlives the values.
const TypePtr& AuthorizerType();
Value AuthorizerValue(const DecideAccess& decide);
const TypePtr& ResourceCheckType();
Value ResourceCheckValue(const DecideAccess& decide, AccessQuestion question);

}  // namespace pintle::model::cel
