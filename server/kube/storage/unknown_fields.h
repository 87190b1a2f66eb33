// Fields of a stored object that the schema lacks. Those that Kubernetes has removed are dropped.
// Any other is from a newer release or a feature gate, and must not be lost. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/document/json.h"
#include "server/kube/openapi/protobuf_objects.h"
#include "server/kube/openapi/schema.h"

namespace pintle::server::kube {

bool IsRemovedField(const UnknownNumber& field);

// The path of the first one that was not removed, "spec.volumes[0].future". Empty: there is none.
std::string FindUnknownField(const Definition& definition, const Json& object);

}  // namespace pintle::server::kube
