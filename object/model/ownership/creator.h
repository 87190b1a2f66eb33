// OwnersOfNew: metadata.managedFields of an object that is being created.
//
// What RecordUpdate makes of an object that was not there, as text: a third of what is stored of a
// pod, which nobody looks into before it is written. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model::ownership {

struct Creator {
  std::string_view manager;
  std::string_view api_version;  // of the object
  std::string_view time;         // RFC 3339
  const Definition* definition = nullptr;
  bool sets_status = true;  // false: the status is left to its own subresource
};

// Empty: nothing in the object is anybody's.
std::string OwnersOfNew(const Json& object, const Creator& creator);

}  // namespace pintle::model::ownership
