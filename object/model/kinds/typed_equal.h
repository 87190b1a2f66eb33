// Equality of built-in types as their Go structs compare, for checks of immutable fields.
//
// Unlike SemanticEqual, TypedEqual tells an absent value from a zero where the API does: optional
// scalars (runAsUser: 0), map entries (key: "") and label selectors ({} selects everything). Pure;
// any thread.
#pragma once

#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// Equal, where an absent value equals an empty one (null, "", 0, false, [], {}): Go's omitempty
// makes no difference between them.
bool SemanticEqual(const Json& left, const Json& right);

// `type` names a definition of the built-in schema; "io.k8s.api." may be left out:
// "core.v1.PodSpec".
bool TypedEqual(std::string_view type, const Json& left, const Json& right);
// Only one field of two values of that type.
bool TypedFieldEqual(std::string_view type, std::string_view field, const Json& left,
                     const Json& right);

inline constexpr char kLabelSelectorType[] = "io.k8s.apimachinery.pkg.apis.meta.v1.LabelSelector";
inline constexpr char kObjectMetaType[] = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";

// For maps of strings. An absent map equals an empty one.
bool StringMapsEqual(const Json& left, const Json& right);

}  // namespace pintle::model
