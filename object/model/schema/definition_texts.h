// The texts of schema/definitions/*.schema, made part of the program by CMake.
#pragma once

#include <string_view>
#include <vector>

namespace pintle::model {

const std::vector<std::string_view>& DefinitionTexts();

}  // namespace pintle::model
