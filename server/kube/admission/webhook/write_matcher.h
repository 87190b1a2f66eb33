// WriteMatcher: which writes a webhook or an admission policy is for. Immutable; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

enum class Operation { kCreate, kUpdate, kDelete };

// A write as webhooks are told of it.
struct HookedWrite {
  const Resource* resource = nullptr;
  std::string subresource;
  std::string name_space, name;
  Json object;      // null: a delete
  Json old_object;  // null: a create

  Operation operation() const {
    if (object.is_null()) return Operation::kDelete;
    return old_object.is_null() ? Operation::kCreate : Operation::kUpdate;
  }
};
std::string_view OperationName(Operation operation);  // "CREATE"

struct WriteMatcher {
  Json rules, excluded;  // lists of RuleWithOperations
  Json namespace_selector, object_selector;
  bool wants_other_versions = true;  // matchPolicy: Equivalent
  bool needs_rules = true;           // false: without rules it is for every write

  // Of a webhook.
  static WriteMatcher OfWebhook(const Json& webhook);
  // Of what policies and their bindings have: matchConstraints, matchResources.
  static WriteMatcher OfMatchResources(const Json& match);

  // `namespace_labels`: of the namespace that the write is in; null without one.
  bool Wants(const HookedWrite& write, const Json& namespace_labels) const;
  // Whether any write of this kind can be of interest: without the objects.
  bool MayWant(const Resource& resource, std::string_view subresource) const;
};

}  // namespace pintle::server::kube
