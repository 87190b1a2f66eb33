// From tokens to a syntax tree. Pure; any thread. Source: the grammar in the CEL language
// definition.
#pragma once

#include <optional>
#include <span>

#include "object/model/cel/ast.h"
#include "object/model/cel/lexer.h"

namespace pintle::model::cel {

// Of the tree, and so of every recursion over it.
inline constexpr uint32_t kMaxExpressionDepth = 250;

std::optional<CompileError> Parse(std::span<const Token> tokens, Node& root);

// Rewrites each cel.bind(name, value, body) as optional.of(value).optMap(name, body).value().
void ExpandBindings(Node& node);

// "a.b.c" for a chain of selections on an identifier; else empty.
std::string QualifiedName(const Node& node);

}  // namespace pintle::model::cel
