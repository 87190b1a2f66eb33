// Fields of a stored object that the schema lacks. Those that Kubernetes has removed are dropped.
// Any other is from a newer release or a feature gate, and must not be lost. Pure; any thread.
#pragma once

#include <string>

#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json.h"
#include "object/model/schema/schema.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

bool IsRemovedField(const UnknownNumber& field);

// The path of the first one that was not removed, "spec.volumes[0].future". Empty: there is none.
std::string FindUnknownField(const Definition& definition, const Json& object);

}  // namespace pintle::server::kube
