// The tokens of an expression. Pure; any thread.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "object/model/cel/ast.h"

namespace pintle::model::cel {

struct Token {
  enum class Sort : uint8_t { kWord, kSymbol, kLiteral, kInteger, kEnd };
  Sort sort = Sort::kEnd;
  uint32_t offset = 0;
  std::string_view text{};  // as written
  // kInteger holds a uint: whether it fits an int depends on a minus sign before it.
  Value value{};
};

// `tokens` ends with kEnd, and points into `text`.
std::optional<CompileError> Tokenize(std::string_view text, std::vector<Token>& tokens);

}  // namespace pintle::model::cel
