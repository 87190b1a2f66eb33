// Random documents, and random changes of one.
#pragma once

#include <random>
#include <string>
#include <vector>

#include "object/model/document/json.h"

namespace pintle::model {

class RandomJson {
 public:
  explicit RandomJson(uint32_t seed) : random_(seed) {}

  size_t Below(size_t count) { return random_() % count; }

  std::string Name() {
    static const std::vector<std::string> kNames = {
        "a", "b", "name", "type", "k:{\"name\":\"a\"}", "k:{\"name\":\"a-b\"}", "", "é", "\n\\"};
    return kNames[Below(kNames.size())];
  }

  Json Value(int depth) {
    static const Json kScalars = Json::parse(
        R"([null, true, false, 0, 1, 1.0, -7, 0.5, 1e30, -0.0, 5e-324, -9223372036854775808,
        4294967296, 18446744073709551615, "", "a", "True", "1000m", "0.1", "tab\t\"é\"",
        "2024-01-01T01:00:00+01:00", "2024-01-01T00:00:00Z", "QQ=="])");
    if (depth == 0 || Below(3) == 0) return kScalars[Below(kScalars.size())];
    Json value = Below(3) == 0 ? Json::array() : Json::object();
    for (size_t left = Below(5); left > 0; --left)
      (value.is_array() ? value.emplace_back() : value[Name()]) = Value(depth - 1);
    return value;
  }

  // Of a value inside `document`, which is not empty.
  Json::json_pointer Place(const Json& document) {
    Json::json_pointer place;
    const Json* value = &document;
    do {
      const size_t index = Below(value->size());
      const auto part = std::next(value->begin(), static_cast<ptrdiff_t>(index));
      place /= value->is_object() ? part.key() : std::to_string(index);
      value = &*part;
    } while (value->is_structured() && !value->empty() && Below(6) != 0);
    return place;
  }

  void Change(Json& document) {
    const Json::json_pointer place = Place(document);
    Json& value = document[place];
    Json& parent = document[place.parent_pointer()];
    const size_t how = Below(8);
    if (how == 0) {
      parent.is_object() ? void(parent.erase(place.back())) : parent.erase(0);
    } else if (how == 1) {
      value = Json(document[Place(document)]);
    } else if (how == 2) {
      parent.is_object() ? void(parent[Name()] = Value(2)) : parent.push_back(Json(value));
    } else if (how > 3 && value.is_string()) {
      value = value.get<std::string>() + "1";
    } else if (how > 3 && value.is_number_integer()) {
      value = Below(4);
    } else {
      value = Value(1);
    }
  }

 private:
  std::mt19937 random_;
};

}  // namespace pintle::model
