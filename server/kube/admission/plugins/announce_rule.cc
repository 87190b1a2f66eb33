// Every create guards the revision of its namespace. So who makes a rule that creates must keep
// writes the namespace again, unchanged: whatever was planned before the rule was there is planned
// once more, and nobody has to guard that there is no rule.
#include <string>

#include "object/model/document/path.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {

Result<Done> AnnounceRule(AdmissionRequest& request, const Json& rule) {
  // Who has read a rule guards it: a change need not be announced but for what quotas count.
  const bool is_new = request.is_create() || At(rule, {"spec"}) != At(*request.old, {"spec"});
  if (!is_new) return Done{};
  KUBE_RETURN_IF_ERROR(KnowNamespace(request));
  const StoredPair& pair = request.name_space;
  if (!pair) return Done{};
  if (!request.is_create())
    request.plan.txn.guards.push_back({std::string(pair.key), pair.mod_revision});
  request.plan.txn.puts.push_back({std::string(pair.key), std::string(pair.value), pair.lease});
  return Done{};
}

}  // namespace pintle::server::kube
