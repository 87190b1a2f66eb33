// ServerWrite: plans a write that the server makes by itself, such as a system namespace or a
// default role. It is validated like a client's, but is not subject to webhooks, policies or
// quotas. Pure; any thread.
#pragma once

#include <functional>
#include <string>

#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

class ServerWrite {
 public:
  ServerWrite(const Resource& resource, ObjectKey key, const ServiceAddresses& addresses,
              absl::Time now);
  ServerWrite(const ServerWrite&) = delete;
  ServerWrite& operator=(const ServerWrite&) = delete;

  void set_field_manager(std::string manager) { info_.options.field_manager = std::move(manager); }
  void set_subresource(const Subresource* subresource) { info_.subresource = subresource; }

  Result<WritePlan> Create(Json object, const StoreView& view) const;
  Result<WritePlan> Update(const std::function<Result<Json>(const Json& old)>& change,
                           const StoreView& view) const;
  // At once, whatever its finalizers are.
  Result<WritePlan> Remove(const StoreView& view) const;

 private:
  RequestInfo info_;
  PlanContext context_;
};

// For PlanContext::plan_server_create.
Result<WritePlan> PlanServerCreate(const PlanContext& context, const Resource& resource,
                                   Json object, const StoreView& view);

}  // namespace pintle::server::kube
