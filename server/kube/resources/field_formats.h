// The formats that a line of a .schema file can name (`format=dns-label`). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/document/json.h"
#include "server/kube/resources/error_list.h"

namespace pintle::server::kube {

struct FieldFormat {
  std::string_view name;
  void (*validate)(const Json& value, const std::string& field, FieldErrors& errors);
  bool of_whole_map = false;  // otherwise of each of its values
};

// Null: there is none of that name.
const FieldFormat* FindFieldFormat(std::string_view name);

}  // namespace pintle::server::kube
