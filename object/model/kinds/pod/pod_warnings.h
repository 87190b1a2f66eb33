// Warnings about pods and pod templates. Those of single fields are in the schema.
// Source: kube-apiserver, pkg/api/pod/warnings.go. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/warnings.h"

namespace pintle::model {

// `prefix`: the path of a template with a final dot; empty for a Pod.
void WarnOfPod(const Json& pod, const std::string& prefix, Warnings& warnings);
// An object's name that is no DNS label.
void WarnOfHostName(const Json& object, Warnings& warnings,
                    std::string_view used_in = "Pod names and hostnames");
// A template gets its warnings only then. `old` is null for a create.
bool IsNewGeneration(const Json& object, const Json* old);

}  // namespace pintle::model
