// Apply: server-side apply patches, from the request to an object with its owners. Pure functions
// but for the first, which reads the call; any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/kube/handlers/call.h"
#include "server/kube/registry/plans.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {

struct AppliedConfiguration {
  Json document;     // as it was sent
  std::string text;  // as JSON, for those who read kubectl's annotation
  bool force = false;
};

// The body as an object of its BodyTypeOf. Refusals: no manager, managedFields, another version,
// fields that the schema does not know, keys that are missing or repeated.
Result<AppliedConfiguration> ReadApplied(Call& call);

// `old` with the configuration applied, metadata.managedFields included; an empty `old` is a
// create. 409 names every field that others own and have another value for.
Result<Json> ApplyTo(const AppliedConfiguration& applied, WriteAttempt& attempt, const Json& old);

}  // namespace pintle::server::kube
