// The formats that a line of a .schema file can name (`format=dns-label`). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/document/json.h"
#include "object/model/kinds/error_list.h"

namespace pintle::model {

struct FieldFormat {
  std::string_view name;
  void (*validate)(const Json& value, const std::string& field, FieldErrors& errors);
  bool of_whole_map = false;  // otherwise of each of its values
};

// Null: there is none of that name.
const FieldFormat* FindFieldFormat(std::string_view name);

}  // namespace pintle::model
