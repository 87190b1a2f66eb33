// Helpers for a finalizer, which keeps an object until its controller has cleaned up. Pure. The
// requests need the verb `patch`, and fail with a conflict if the object is stale.
//
// No other public header includes this one, because programs have functions of the same names.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "client/controllers/framework/plan.h"

namespace pintle::client::controllers {

// Both are empty if there is nothing to do. An object that is being deleted gets no finalizer.
Plan AddFinalizer(const ResourceType& type, const Json& object, std::string_view finalizer);
Plan RemoveFinalizer(const ResourceType& type, const Json& object, std::string_view finalizer);

// The whole life cycle. `apply` is called once the finalizer is stored. During the deletion,
// `clean_up` is called instead: its actions run in order, and the finalizer is removed when all
// have succeeded. A cleanup that is not finished yet sets requeue_after, which keeps the finalizer.
Plan WithFinalizer(const ResourceType& type, const Json& object, std::string_view finalizer,
                   absl::FunctionRef<Plan()> apply, absl::FunctionRef<Plan()> clean_up);

}  // namespace pintle::client::controllers
