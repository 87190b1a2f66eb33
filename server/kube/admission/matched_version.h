// Webhooks and policies see an object in the group and version that their rule names, which may
// differ from the request's (matchPolicy: Equivalent). Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "server/kube/admission/admission_request.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {

struct MatchedVersion {
  // The row of that group and version; of a custom resource always the request's row.
  const Resource* row = nullptr;
  std::string version;
};

// The other groups and versions under which the request's objects are known.
std::vector<MatchedVersion> EquivalentVersions(const RequestInfo& info);

// Of the objects of the request, in that version.
ExpectedType TypeIn(const RequestInfo& info, const MatchedVersion& matched);

struct VersionedObjects {
  Json object;  // null: a delete
  Json old;     // null: a create or a connect
};
// Fails while a conversion is pending.
Result<VersionedObjects> ObjectsIn(AdmissionRequest& request, const MatchedVersion& matched);

// Makes `changed`, an object of that version, the request's object: decoded and defaulted like a
// client's, and converted back. Fails without an effect while a conversion is pending.
Result<Done> AcceptMutation(AdmissionRequest& request, const MatchedVersion& matched, Json changed);

}  // namespace pintle::server::kube
