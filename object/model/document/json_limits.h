// Size and depth of JSON documents. Copying, comparing and writing a document all recurse, so
// untrusted input must pass the depth limit first. Pure; any thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/bounded_json.h"
#include "object/model/document/json.h"

namespace pintle::model {

// Deepest nesting of a body: far above what any kind needs, far below what a stack stands.
inline constexpr int kMaxJsonDepth = 100;

struct JsonSize {
  size_t bytes = 2;  // roughly, as compact text
  int depth = 0;     // 0 for a scalar
};

// Safe on any document: it stops descending one level beyond `max_depth`.
JsonSize MeasureJson(const Json& value, int max_depth = kMaxJsonDepth);

// A discarded value if the text is invalid or too deep.
Json ParseJsonText(std::string_view text, int max_depth = base::kDefaultMaxJsonDepth);

// For JSON that is not a request body: annotations, and responses of other servers. Returns a
// discarded value if the text is invalid or much deeper than an object may be.
Json ParseBoundedJson(std::string_view text);

}  // namespace pintle::model
