// PlanContext: the request, and the parts of the server that admission and the plans consult.
#pragma once

#include <optional>

#include "absl/time/time.h"
#include "kv/types.h"
#include "net/io/executor.h"
#include "object/model/schema/schema.h"
#include "server/kube/audit/audit.h"
#include "server/kube/request/request.h"
#include "server/kube/storage/store_view.h"
#include "server/kube/storage/stored_decoder.h"
#include "server/kube/storage/write_plan.h"

namespace pintle::server::kube {

class AdmissionPlugins;
class Authorizer;
class IndexSet;
struct ServiceAddresses;

struct PlanContext {
  const RequestInfo& info;
  const Definition* definition = nullptr;  // of the resource, for managedFields
  const ServiceAddresses* addresses = nullptr;
  absl::Time now;
  kv::LeaseId lease;                            // for kinds that expire
  const Registry* registry = nullptr;           // null: no CRD is written
  Authorizer* authorizer = nullptr;             // null: everything is allowed
  const AdmissionPlugins* admission = nullptr;  // null: none is enabled
  AuditNotes* audit_notes = nullptr;            // null: there is no audit log
  IndexSet* indexes = nullptr;                  // null: selectors scan
  net::Executor* executor = nullptr;            // on which an index may load
  int64_t crd_revision = 0;                     // a later one with the same spec; 0: none
  bool may_wait_for_quota = false;              // that has no count yet (quotas.h)
  // EventRateLimit charges a request once, however many attempts it takes.
  mutable std::optional<Result<Done>> event_rate_verdict{};
  // Plans the creation of a further object in the request's namespace, as the server's own write.
  // Set whenever `admission` is.
  Result<WritePlan> (*plan_server_create)(const PlanContext& context, const Resource& resource,
                                          Json object, const StoreView& view) = nullptr;
  Parsing parsing = Parsing::kWhole;  // of the stored object
};

}  // namespace pintle::server::kube
