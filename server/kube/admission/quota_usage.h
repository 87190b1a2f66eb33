// What objects use of a namespace's quotas, by the names that quotas have for it ("pods",
// "requests.cpu", "count/deployments.apps"), and which quotas count them at all.
// Source: kube-apiserver, pkg/quota/v1/evaluator/core. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/admission/amounts.h"
#include "server/kube/openapi/json_projection.h"

namespace pintle::server::kube {

// Events, which come in masses and go by themselves, are never counted.
bool IsCounted(const Resource& resource);
// Whether objects of the kind can use something of that name.
bool MayUse(const Resource& resource, std::string_view name);
// Only the number of objects counts, whatever is in them.
bool CountsObjectsOnly(const Resource& resource);

Amounts UsageOf(const Resource& resource, const Json& object);
// The parts of a stored object that UsageOf and InScope read.
const JsonProjection& UsageProjection(const Resource& resource);
// Whether an update may change what the object uses, or which quotas count it.
bool MayChangeUsage(const Resource& resource, const Json& old, const Json& object);

// `expression`: of a scopeSelector.
bool IsInOneScope(const Json& expression, const Resource& resource, const Json& object);
// Whether the quota's scopes take in the object.
bool InScope(const Json& quota, const Resource& resource, const Json& object);

// A quota for cpu or memory wants every container to say how much: "limits.cpu for: a,b; …", or
// nothing.
std::string UnstatedAmounts(const Json& hard, const Json& pod);

}  // namespace pintle::server::kube
