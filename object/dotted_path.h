// The fields of an object, by a dotted path ("spec.nodeName"); "" is the object itself. A field
// that is absent or of another type reads as null, empty, zero or false. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "object/json.h"

namespace pintle::inline object {

const Json& At(const Json& object, std::string_view path);  // a null when absent
std::string_view Str(const Json& object, std::string_view path);
int64_t Int(const Json& object, std::string_view path, int64_t fallback = 0);
bool Bool(const Json& object, std::string_view path);
const Json& Array(const Json& object, std::string_view path);  // an empty array when absent

// Sets a value below a dotted path, making the objects on the way.
void Set(Json& object, std::string_view path, Json value);

}  // namespace pintle::inline object
