// Validates an update with ratcheting: an error that the stored object already has does not count.
// So an object that was stored before a rule existed can still change its other fields, get a
// status and lose its finalizers, and no rule needs an exception of its own. Pure; any thread.
//
// Two errors are the same if their fields and messages are. A list item may move, and an object
// that the message prints may change. Each stored error excuses one error of the update.
#pragma once

#include "object/model/kinds/resource.h"

namespace pintle::model {

// `subresource` may be null.
FieldErrors NewErrorsOf(const Resource& resource, const Subresource* subresource,
                        const Json& object, const Json& old);

}  // namespace pintle::model
