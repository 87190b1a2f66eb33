// MissingGuards: the policies, limits and webhooks of a plan that are not as they should be, and
// the objects that must not be written without them. Selectors do not count, so in doubt an object
// waits. Pure.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string_view>

#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

class MissingGuards {
 public:
  // It ignores what is no guard, or has been written.
  void Add(const PlannedObject& planned, const ObjectPlan& plan);
  // Null: none guards it.
  const PlannedObject* Of(const PlannedObject& planned) const;

 private:
  // By namespace; "" stands for all. Then by admission rules, with the first guard that has them.
  std::map<std::string_view, std::map<nlohmann::json, const PlannedObject*>> guards_;
};

}  // namespace pintle::server::undo
