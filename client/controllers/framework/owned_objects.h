// Helpers for the objects that a controller creates for an owner. See also Controller::ReadOwned.
//
// No other public header includes this one, because programs have functions of the same names.
#pragma once

#include <string>
#include <vector>

#include "client/informer.h"

namespace pintle::client::controllers {

// Makes `owner` the object's controller, so that the garbage collector deletes the object with it.
// An object without a namespace gets the owner's. False, with no change: it has another controller,
// or is in another namespace.
bool SetControllerReference(const ResourceType& owner_type, const Json& owner, Json& object);

bool IsControlledBy(const Json& object, const Json& owner);

// The key of the object's controller. Empty: it has none of that group and kind.
std::string ControllerKey(const ResourceType& owner_type, const Json& object);

// The cached objects that `owner` controls. The first call adds an index. On the Loop's thread.
std::vector<ObjectPtr> OwnedBy(Informer& informer, const Json& owner);

}  // namespace pintle::client::controllers
