// What one mutation of a MutatingAdmissionPolicy makes of an object. Pure; any thread.
#pragma once

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {

// `result`: of the mutation's expression. A 500 rejects the write whatever the failurePolicy is.
Result<Json> WithPolicyPatch(const Json& object, const ExpectedType& type, const cel::Value& result,
                             cel::Budget& budget);
Result<Json> WithApplyConfiguration(const Json& object, const ExpectedType& type,
                                    const cel::Value& result, cel::Budget& budget);

}  // namespace pintle::server::kube
