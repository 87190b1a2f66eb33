// Copies between Json and the plain nlohmann::json of code outside the API server.
#pragma once

#include <cstdint>
#include <string>

#include "object/model/document/json.h"

namespace pintle::model {

template <typename To, typename From>
To CopyJsonAs(const From& value) {
  To copy(value.type());
  if (value.is_object()) {
    for (const auto& member : value.items()) copy[member.key()] = CopyJsonAs<To>(member.value());
  } else if (value.is_array()) {
    for (const From& item : value) copy.push_back(CopyJsonAs<To>(item));
  } else if (value.is_string()) {
    copy = value.template get<std::string>();
  } else if (value.is_boolean()) {
    copy = value.template get<bool>();
  } else if (value.is_number_unsigned()) {
    copy = value.template get<uint64_t>();
  } else if (value.is_number_integer()) {
    copy = value.template get<int64_t>();
  } else if (value.is_number_float()) {
    copy = value.template get<double>();
  }
  return copy;
}

}  // namespace pintle::model
