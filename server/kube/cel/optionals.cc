// Values that may be absent, and lists as sets, in CEL.
#include <algorithm>

#include "server/kube/cel/functions.h"

namespace pintle::server::kube {
namespace {

using Json = nlohmann::json;
using Type = CelValue::Type;

CelValue Nothing() { return CelValue::Of(Json::array(), Type::kOptional); }
CelValue Something(const Json& value) {
  return CelValue::Of(Json::array({value}), Type::kOptional);
}

// whole.?key, whole[?key]. `whole` may be optional itself.
CelResult MaybeItem(CelArguments arguments) {
  const bool is_optional = arguments[0].type == Type::kOptional;
  if (is_optional && arguments[0].json->empty()) return arguments[0];
  const Json& whole = is_optional ? arguments[0].json->front() : *arguments[0];
  const Json& key = *arguments[1];
  if (whole.is_object() && arguments[1].is_string()) {
    const auto found = whole.find(key.get_ref<const std::string&>());
    return found == whole.end() ? Nothing() : Something(*found);
  }
  if (!whole.is_array() || !arguments[1].is_integer()) return NoCelOverload();
  const int64_t index = key.get<int64_t>();
  const bool there = index >= 0 && static_cast<size_t>(index) < whole.size();
  return there ? Something(whole[static_cast<size_t>(index)]) : Nothing();
}

CelResult MakeNothing(CelArguments) { return Nothing(); }
CelResult MakeSomething(CelArguments arguments) { return Something(*arguments[0]); }

CelResult MakeOfNonZero(CelArguments arguments) {
  const Json& value = *arguments[0];
  const bool is_zero = value.is_null() || value == false || value == 0 || value == "" ||
                       (value.is_structured() && value.empty());
  return is_zero ? Nothing() : Something(value);
}

CelResult HasValue(CelArguments arguments) {
  if (arguments[0].type != Type::kOptional) return NoCelOverload();
  return CelValue::Of(!arguments[0].json->empty());
}

CelResult ValueOf(CelArguments arguments) {
  if (arguments[0].type != Type::kOptional) return NoCelOverload();
  if (arguments[0].json->empty()) return absl::InvalidArgumentError("optional.none() dereference");
  return CelValue::Of(arguments[0].json->front());
}

CelResult OrValue(CelArguments arguments) {
  if (arguments[0].type != Type::kOptional) return NoCelOverload();
  return arguments[0].json->empty() ? arguments[1] : CelValue::Of(arguments[0].json->front());
}

CelResult Or(CelArguments arguments) {
  if (arguments[0].type != Type::kOptional || arguments[1].type != Type::kOptional)
    return NoCelOverload();
  return arguments[0].json->empty() ? arguments[1] : arguments[0];
}

// --- Sets
bool HasAll(const Json& set, const Json& items) {
  return std::all_of(items.begin(), items.end(), [&](const Json& item) {
    return std::find(set.begin(), set.end(), item) != set.end();
  });
}

template <bool (*Holds)(const Json& a, const Json& b)>
CelResult SetTest(CelArguments arguments) {
  if (!arguments[0].is_list() || !arguments[1].is_list()) return NoCelOverload();
  return CelValue::Of(Holds(*arguments[0], *arguments[1]));
}
bool AreEquivalent(const Json& a, const Json& b) { return HasAll(a, b) && HasAll(b, a); }
bool Intersect(const Json& a, const Json& b) {
  return std::any_of(b.begin(), b.end(), [&](const Json& item) {
    return std::find(a.begin(), a.end(), item) != a.end();
  });
}

constexpr CelKnownFunction kOptionalFunctions[] = {
    {"[?]", 2, 2, MaybeItem},
    {"optional.none", 0, 0, MakeNothing},
    {"optional.of", 1, 1, MakeSomething},
    {"optional.ofNonZeroValue", 1, 1, MakeOfNonZero},
    {"hasValue", 1, 1, HasValue},
    {"value", 1, 1, ValueOf},
    {"orValue", 2, 2, OrValue},
    {"or", 2, 2, Or},
    {"sets.contains", 2, 2, SetTest<HasAll>},
    {"sets.equivalent", 2, 2, SetTest<AreEquivalent>},
    {"sets.intersects", 2, 2, SetTest<Intersect>},
};

}  // namespace

std::span<const CelKnownFunction> CelOptionalFunctions() { return kOptionalFunctions; }

}  // namespace pintle::server::kube
