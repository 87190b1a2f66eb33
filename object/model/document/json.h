// Json: the API server's document. It is nlohmann's, with objects that can be frozen (members.h).
// The client library has plain nlohmann::json under the same name, in object/json.h.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/document/members.h"

// nlohmann converts between document types silently, by a deep copy. Here it does not compile.
template <typename... Parameters>
struct nlohmann::adl_serializer<pintle::model::Members<Parameters...>, void> {};

namespace pintle::model {

template <typename Type, typename = void>
struct JsonSerializer : nlohmann::adl_serializer<Type, JsonSerializer<Type>> {};
template <typename... Parameters>
struct JsonSerializer<std::map<std::string, nlohmann::json, Parameters...>, void> {};

using Json = nlohmann::basic_json<Members, std::vector, std::string, bool, int64_t, uint64_t,
                                  double, std::allocator, JsonSerializer>;

template <>
void Json::object_t::Thaw() const;
template <>
bool Json::object_t::operator==(const Members& other) const;
template <>
std::partial_ordering Json::object_t::operator<=>(const Members& other) const;

// The document of `text`, with the objects inside it frozen. Nothing: FrozenText::Scan does not
// accept it, and it has to be parsed.
std::optional<Json> ParseFrozen(std::string_view text, int max_depth);

// Nothing unless it is an object that is still frozen. Code that would visit all of a value looks
// here first whether it has anything to do.
inline std::optional<FrozenValue> FrozenOf(const Json& value);

// Whether both are the same piece of one text, which takes no time. Then they are equal.
bool IsSameFrozen(const Json& left, const Json& right);

Json NumberOfText(std::string_view text);  // null: it is none
Json JsonOf(FrozenValue value);            // an object is frozen
void ThawAll(const Json& value);

}  // namespace pintle::model

// nlohmann's own iterates over every object, which would thaw it.
template <>
void pintle::model::Json::json_value::destroy(value_t type);

inline std::optional<pintle::model::FrozenValue> pintle::model::FrozenOf(const Json& value) {
  const auto* const members = value.get_ptr<const Json::object_t*>();
  return members == nullptr ? std::nullopt : members->frozen();
}
