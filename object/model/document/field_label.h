// FieldLabel: a path that field selectors may name, and how to read it. A plain value.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "object/model/document/json.h"

namespace pintle::model {

struct FieldLabel {
  std::string path;  // "spec.nodeName"
  std::function<std::string(const Json& object)> value;
  // The dotted paths in the stored object that `value` depends on, if they are not just `path`.
  std::vector<std::string> reads{};
};

}  // namespace pintle::model
