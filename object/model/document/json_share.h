// CopySharing: a copy of a document that reuses the frozen objects of an earlier version.
//
// A client that updates an object sends all of it, though most is as it was stored. Once those
// parts are the stored text again, comparing them takes no time, and writing them is a memcpy.
// Pure; any thread.
#pragma once

#include "object/model/document/json.h"

namespace pintle::model {

// It has the same text as `value`. Members are paired by name, and items by position.
Json CopySharing(const Json& value, const Json& earlier);

}  // namespace pintle::model
