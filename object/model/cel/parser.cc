#include "object/model/cel/parser.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "object/text.h"

namespace pintle::model::cel {
namespace {

// From the weakest to the strongest.
struct BinaryOperator {
  std::string_view symbol;
  int precedence;
};
constexpr BinaryOperator kBinaryOperators[] = {{"||", 1}, {"&&", 2}, {"==", 3}, {"!=", 3}, {"<", 3},
                                               {"<=", 3}, {">", 3},  {">=", 3}, {"in", 3}, {"+", 4},
                                               {"-", 4},  {"*", 5},  {"/", 5},  {"%", 5}};

struct MacroForm {
  std::string_view name;
  size_t variables, expressions;
  Macro macro;
};
constexpr MacroForm kMacroForms[] = {{"all", 1, 1, Macro::kAll},
                                     {"all", 2, 1, Macro::kAll},
                                     {"exists", 1, 1, Macro::kExists},
                                     {"exists", 2, 1, Macro::kExists},
                                     {"exists_one", 1, 1, Macro::kExistsOne},
                                     {"exists_one", 2, 1, Macro::kExistsOne},
                                     {"existsOne", 1, 1, Macro::kExistsOne},
                                     {"existsOne", 2, 1, Macro::kExistsOne},
                                     {"filter", 1, 1, Macro::kFilter},
                                     {"map", 1, 1, Macro::kTransformList},
                                     {"map", 1, 2, Macro::kTransformList},
                                     {"transformList", 2, 1, Macro::kTransformList},
                                     {"transformList", 2, 2, Macro::kTransformList},
                                     {"transformMap", 2, 1, Macro::kTransformMap},
                                     {"transformMap", 2, 2, Macro::kTransformMap},
                                     {"transformMapEntry", 2, 1, Macro::kTransformMapEntry},
                                     {"transformMapEntry", 2, 2, Macro::kTransformMapEntry},
                                     {"sortBy", 1, 1, Macro::kSortBy},
                                     {"optMap", 1, 1, Macro::kOptMap},
                                     {"optFlatMap", 1, 1, Macro::kOptFlatMap}};

// After an error it sees only the end of the input, so that every loop stops.
class Parser {
 public:
  explicit Parser(std::span<const Token> tokens) : tokens_(tokens) {}

  std::optional<CompileError> Run(Node& root) {
    root = Expression();
    if (Peek().sort != Token::Sort::kEnd) Unexpected();
    return error_;
  }

 private:
  Node Expression() {
    if (++nesting_ > kMaxExpressionDepth) Fail(Peek().offset, "max recursion depth exceeded");
    Node node = Binary(1);
    if (Take("?")) {
      node = Wrap(Op::kConditional, std::move(node));
      Adopt(node, Binary(1));
      Expect(":");
      Adopt(node, Expression());
    }
    --nesting_;
    return node;
  }

  Node Binary(int weakest) {
    Node left = Unary();
    for (;;) {
      const auto* found = std::ranges::find(kBinaryOperators, Peek().text, &BinaryOperator::symbol);
      if (found == std::end(kBinaryOperators) || found->precedence < weakest) return left;
      ++at_;
      const Op op = found->symbol == "||" ? Op::kOr : found->symbol == "&&" ? Op::kAnd : Op::kCall;
      // A chain of && or || is one node, however long it is.
      if (op == Op::kCall || left.op != op)
        left = Wrap(op, std::move(left),
                    found->symbol == "in" ? "@in" : StrCat("_", found->symbol, "_"));
      Adopt(left, Binary(found->precedence + 1));
    }
  }

  Node Unary() {
    const std::string_view symbol = Peek().text;
    const uint32_t offset = Peek().offset;
    bool is_odd = false;
    while ((symbol == "!" || symbol == "-") && !AtNegativeNumber() && Take(symbol))
      is_odd = !is_odd;
    Node node = Member();
    if (!is_odd) return node;
    node = Wrap(Op::kCall, std::move(node), StrCat(symbol, "_"));
    node.offset = offset;
    return node;
  }

  Node Member() {
    Node node = Primary();
    for (;;) {
      if (Take("[")) {
        node = Wrap(Op::kCall, std::move(node), "_[_]");
        if (Take("?")) node.name = "_[?_]";
        Adopt(node, Expression());
        Expect("]");
      } else if (Take(".")) {
        node = Selection(std::move(node));
      } else if (Peek().text == "{" && !QualifiedName(node).empty()) {
        node = MessageLiteral(QualifiedName(node));
      } else {
        return node;
      }
    }
  }

  Node Selection(Node operand) {
    Node node = Wrap(Op::kSelect, std::move(operand));
    if (Take("?")) node.op = Op::kOptionalSelect;
    node.name = FieldName();
    if (node.op != Op::kSelect || Peek().text != "(") return node;
    node.is_method = true;
    Arguments(node);
    ExpandMacro(node);
    return node;
  }

  Node Primary() {
    const Token& token = Peek();
    if (AtNegativeNumber() || token.sort == Token::Sort::kLiteral ||
        token.sort == Token::Sort::kInteger)
      return Literal();
    if (Take("true") || Take("false"))
      return {.offset = token.offset, .constant = Value::Bool(token.text == "true")};
    if (Take("null")) return {.offset = token.offset, .constant = Value()};
    if (Take("[")) return ListLiteral();
    if (Take("{")) return MapLiteral();
    if (Take("(")) {
      Node inner = Expression();
      Expect(")");
      return inner;
    }
    Take(".");  // the root of all names, which is the only scope of names here
    Node node{.op = Op::kIdentifier, .offset = token.offset, .name = FieldName()};
    if (IsReservedWord(node.name)) Fail(token.offset, StrCat("reserved identifier: ", node.name));
    if (Peek().text != "(") return node;
    Arguments(node);
    if (node.name != "has" || node.children.size() != 1) return node;
    Node selection = std::move(node.children[0]);
    if (selection.op != Op::kSelect) Fail(selection.offset, "invalid argument to has() macro");
    selection.op = Op::kHas;
    return selection;
  }

  Node Literal() {
    Node node{.offset = Peek().offset};
    const bool is_negative = Take("-");
    const Token& token = tokens_[at_++];
    node.constant = token.value;
    if (token.sort == Token::Sort::kInteger) {
      const uint64_t magnitude = token.value.unsigned_integer();
      if (magnitude > uint64_t{std::numeric_limits<int64_t>::max()} + (is_negative ? 1 : 0))
        Fail(node.offset, "invalid int literal");
      node.constant = Value::Int(static_cast<int64_t>(is_negative ? 0 - magnitude : magnitude));
    } else if (is_negative) {
      node.constant = Value::Double(-token.value.real());
    }
    return node;
  }

  // Calls `item` for each part of a list that may end with a comma.
  template <typename Item>
  void Sequence(std::string_view closer, Item item) {
    if (!Take(",")) {
      while (!error_ && Peek().text != closer) {
        item(Take("?"));
        if (!Take(",")) break;
      }
    }
    Expect(closer);
  }

  void AdoptEntry(Node& container, bool is_optional) {
    Adopt(container, Expression());
    container.children.back().is_optional = is_optional;
  }

  Node ListLiteral() {
    Node list{.op = Op::kList, .offset = PreviousOffset()};
    Sequence("]", [&](bool is_optional) { AdoptEntry(list, is_optional); });
    return list;
  }

  Node MapLiteral() {
    Node map{.op = Op::kMap, .offset = PreviousOffset()};
    Sequence("}", [&](bool is_optional) {
      Adopt(map, Expression());
      Expect(":");
      AdoptEntry(map, is_optional);
    });
    return map;
  }

  Node MessageLiteral(std::string type_name) {
    Node message{.op = Op::kMessage, .offset = Peek().offset, .name = std::move(type_name)};
    Expect("{");
    Sequence("}", [&](bool is_optional) {
      message.names.push_back(FieldName());
      Expect(":");
      AdoptEntry(message, is_optional);
    });
    return message;
  }

  void Arguments(Node& call) {
    call.op = Op::kCall;
    call.offset = Peek().offset;
    Expect("(");
    if (Take(")")) return;
    do {
      Adopt(call, Expression());
    } while (Take(","));
    Expect(")");
  }

  void ExpandMacro(Node& call) {
    const auto* form = std::ranges::find_if(kMacroForms, [&](const MacroForm& each) {
      return each.name == call.name &&
             1 + each.variables + each.expressions == call.children.size();
    });
    if (form == std::end(kMacroForms)) return;
    call.op = Op::kMacro;
    call.macro = form->macro;
    for (size_t i = 0; i < form->variables; ++i) {
      const Node& variable = call.children[1];
      if (variable.op != Op::kIdentifier) Fail(variable.offset, "argument must be a simple name");
      if (i == 1 && variable.name == call.names[0])
        Fail(variable.offset, StrCat("duplicate variable name: ", variable.name));
      if (variable.name == "__result__")
        Fail(variable.offset, "iteration variable overwrites accumulator variable");
      call.names.push_back(variable.name);
      call.children.erase(call.children.begin() + 1);
    }
  }

  std::string FieldName() {
    const Token& token = Peek();
    if (token.sort != Token::Sort::kWord || token.text == "in" || token.text == "null" ||
        token.text == "true" || token.text == "false") {
      Unexpected();
      return {};
    }
    ++at_;
    return std::string(token.text);
  }

  // A node for the token that was just taken.
  Node Wrap(Op op, Node first_child, std::string name = {}) {
    Node node{.op = op, .offset = PreviousOffset(), .name = std::move(name)};
    Adopt(node, std::move(first_child));
    return node;
  }

  void Adopt(Node& parent, Node child) {
    parent.depth = std::max(parent.depth, child.depth + 1);
    if (parent.depth > kMaxExpressionDepth) Fail(child.offset, "max recursion depth exceeded");
    parent.children.push_back(std::move(child));
  }

  const Token& Peek() const { return error_ ? tokens_.back() : tokens_[at_]; }
  uint32_t PreviousOffset() const { return tokens_[at_ - 1].offset; }

  bool AtNegativeNumber() const {
    if (Peek().text != "-") return false;
    const Token& next = tokens_[at_ + 1];
    return next.sort == Token::Sort::kInteger || next.value.is(Kind::kDouble);
  }

  bool Take(std::string_view text) {
    if (Peek().text != text) return false;
    ++at_;
    return true;
  }

  void Expect(std::string_view text) {
    if (!Take(text)) Unexpected(StrCat(" expecting '", text, "'"));
  }

  void Unexpected(std::string_view hint = {}) {
    const std::string_view text = Peek().sort == Token::Sort::kEnd ? "<EOF>" : Peek().text;
    Fail(Peek().offset, StrCat("Syntax error: mismatched input '", text, "'", hint));
  }

  void Fail(uint32_t offset, std::string message) {
    if (!error_) error_ = {offset, std::move(message)};
  }

  const std::span<const Token> tokens_;
  size_t at_ = 0;
  uint32_t nesting_ = 0;
  std::optional<CompileError> error_;
};

}  // namespace

std::optional<CompileError> Parse(std::span<const Token> tokens, Node& root) {
  return Parser(tokens).Run(root);
}

void ExpandBindings(Node& node) {
  for (Node& child : node.children) ExpandBindings(child);
  if (node.op != Op::kCall || !node.is_method || node.name != "bind" || node.children.size() != 4 ||
      QualifiedName(node.children[0]) != "cel" || node.children[1].op != Op::kIdentifier)
    return;
  std::vector<Node> parts = std::exchange(node.children, {});
  Node wrapped{.op = Op::kCall, .is_method = true, .offset = node.offset, .name = "of"};
  wrapped.children.push_back({.op = Op::kIdentifier, .offset = node.offset, .name = "optional"});
  wrapped.children.push_back(std::move(parts[2]));
  Node mapped{.op = Op::kMacro,
              .macro = Macro::kOptMap,
              .is_method = true,
              .offset = node.offset,
              .name = "bind",
              .names = {parts[1].name}};
  mapped.children.push_back(std::move(wrapped));
  mapped.children.push_back(std::move(parts[3]));
  node.name = "value";
  node.children.push_back(std::move(mapped));
}

std::string QualifiedName(const Node& node) {
  if (node.op == Op::kIdentifier) return node.name;
  if (node.op != Op::kSelect) return {};
  std::string name = QualifiedName(node.children[0]);
  if (!name.empty()) StrAppend(&name, ".", node.name);
  return name;
}

}  // namespace pintle::model::cel
