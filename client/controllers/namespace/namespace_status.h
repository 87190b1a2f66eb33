// Why a namespace that is being deleted is still there, in its conditions. Pure; any thread.
// Source: kube-controller-manager's namespace controller (status_condition_utils.go).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "client/json.h"

namespace pintle::client::controllers {

struct NamespaceFindings {
  std::string discovery_failure;              // empty: every collection is known
  std::vector<std::string> failures;          // of reading and deleting
  std::map<std::string, int64_t> remaining;   // "configmaps.": how many are left
  std::map<std::string, int64_t> finalizers;  // "example.com/hold": on how many of them

  bool empty() const { return discovery_failure.empty() && failures.empty() && remaining.empty(); }
};

// status.conditions as they should be now; those that say the same as before keep their time.
Json NamespaceConditions(const Json& current, const NamespaceFindings& findings, absl::Time now);

}  // namespace pintle::client::controllers
