// From words to a tree, by the grammar of the CEL language definition: ?:, then ||, &&, relations,
// sums, products, signs, members, and what stands alone.
#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "server/kube/cel/expression.h"
#include "server/kube/cel/functions.h"
#include "server/kube/cel/tokens.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube {
namespace {

using Kind = CelNode::Kind;
using NodeOr = absl::StatusOr<CelNode>;

constexpr size_t kMostPrecedence = 3;
constexpr std::string_view kOperators[kMostPrecedence][7] = {
    {"==", "!=", "<", "<=", ">", ">=", "in"}, {"+", "-"}, {"*", "/", "%"}};

CelNode MakeNode(Kind kind, std::string name = {}, std::vector<CelNode> children = {}) {
  CelNode node;
  node.kind = kind;
  node.name = std::move(name);
  node.children = std::move(children);
  return node;
}

// Fields whose names are no names in CEL are written so: a-b is a__dash__b.
std::string Unescape(std::string name) {
  static constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"__underscores__", "__"}, {"__dot__", "."}, {"__dash__", "-"}, {"__slash__", "/"}};
  for (const auto& escape : kEscapes) {
    for (size_t at = 0; (at = name.find(escape.first, at)) != std::string::npos;
         at += escape.second.size())
      name.replace(at, escape.first.size(), escape.second);
  }
  // Words of the language: "__if__".
  const bool is_word = name.size() > 4 && name.starts_with("__") && name.ends_with("__");
  return is_word ? name.substr(2, name.size() - 4) : name;
}

class CelParser {
 public:
  explicit CelParser(std::vector<CelToken> tokens) : tokens_(std::move(tokens)) {}

  NodeOr Parse() {
    PINTLE_ASSIGN_OR_RETURN(CelNode node, Choice());
    if (Now().kind != CelToken::Kind::kEnd) return Unexpected();
    return node;
  }

 private:
  const CelToken& Now() const { return tokens_[at_]; }
  bool Is(std::string_view text) const {
    return Now().kind != CelToken::Kind::kValue && Now().kind != CelToken::Kind::kEnd &&
           Now().text == text;
  }
  bool Take(std::string_view text) {
    if (!Is(text)) return false;
    ++at_;
    return true;
  }
  absl::Status Expect(std::string_view text) {
    return Take(text) ? absl::OkStatus() : Unexpected();
  }
  absl::Status Unexpected() const {
    const CelToken& token = Now();
    const std::string seen = token.kind == CelToken::Kind::kEnd     ? "end of input"
                             : token.kind == CelToken::Kind::kValue ? Dump(token.value)
                                                                    : "'" + token.text + "'";
    return absl::InvalidArgumentError("syntax error: unexpected " + seen);
  }

  NodeOr Choice() {
    if (++depth_ > kMaxCelDepth) return absl::InvalidArgumentError("nested too deeply");
    PINTLE_ASSIGN_OR_RETURN(CelNode condition, Either());
    if (Take("?")) {
      PINTLE_ASSIGN_OR_RETURN(CelNode yes, Either());
      PINTLE_RETURN_IF_ERROR(Expect(":"));
      PINTLE_ASSIGN_OR_RETURN(CelNode no, Choice());
      condition =
          MakeNode(Kind::kChoose, "?:", {std::move(condition), std::move(yes), std::move(no)});
    }
    --depth_;
    return condition;
  }

  NodeOr Either() {
    PINTLE_ASSIGN_OR_RETURN(CelNode left, Both());
    while (Take("||")) {
      PINTLE_ASSIGN_OR_RETURN(CelNode right, Both());
      left = MakeNode(Kind::kOr, "||", {std::move(left), std::move(right)});
    }
    return left;
  }

  NodeOr Both() {
    PINTLE_ASSIGN_OR_RETURN(CelNode left, Binary(0));
    while (Take("&&")) {
      PINTLE_ASSIGN_OR_RETURN(CelNode right, Binary(0));
      left = MakeNode(Kind::kAnd, "&&", {std::move(left), std::move(right)});
    }
    return left;
  }

  NodeOr Binary(size_t precedence) {
    if (precedence == kMostPrecedence) return Sign();
    PINTLE_ASSIGN_OR_RETURN(CelNode left, Binary(precedence + 1));
    while (true) {
      const auto& operators = kOperators[precedence];
      const auto found =
          std::find_if(std::begin(operators), std::end(operators),
                       [&](std::string_view sign) { return !sign.empty() && Is(sign); });
      if (found == std::end(operators)) return left;
      ++at_;
      PINTLE_ASSIGN_OR_RETURN(CelNode right, Binary(precedence + 1));
      left = MakeNode(Kind::kCall, std::string(*found), {std::move(left), std::move(right)});
    }
  }

  NodeOr Sign() {
    for (const char* sign : {"!", "-"}) {
      if (!Take(sign)) continue;
      if (++depth_ > kMaxCelDepth) return absl::InvalidArgumentError("nested too deeply");
      PINTLE_ASSIGN_OR_RETURN(CelNode operand, Sign());
      --depth_;
      return MakeNode(Kind::kCall, sign, {std::move(operand)});
    }
    return Members();
  }

  NodeOr Members() {
    PINTLE_ASSIGN_OR_RETURN(CelNode node, Alone());
    while (true) {
      if (Take("[")) {
        const char* const name = Take("?") ? "[?]" : "[]";
        PINTLE_ASSIGN_OR_RETURN(CelNode index, Choice());
        PINTLE_RETURN_IF_ERROR(Expect("]"));
        node = MakeNode(Kind::kCall, name, {std::move(node), std::move(index)});
      } else if (Is("{") && IsTypeName(node)) {
        PINTLE_ASSIGN_OR_RETURN(node, MapLiteral(/*of_type=*/true));
      } else if (Take(".")) {
        const bool may_be_absent = Take("?");
        if (Now().kind != CelToken::Kind::kName) return Unexpected();
        std::string name = tokens_[at_++].text;
        if (may_be_absent) {
          CelNode key = MakeNode(Kind::kLiteral);
          key.value = Unescape(std::move(name));
          node = MakeNode(Kind::kCall, "[?]", {std::move(node), std::move(key)});
          continue;
        }
        if (!Is("(")) {
          node = MakeNode(Kind::kField, Unescape(std::move(name)), {std::move(node)});
          continue;
        }
        PINTLE_ASSIGN_OR_RETURN(node, Method(std::move(node), std::move(name)));
      } else {
        return node;
      }
    }
  }

  // "Object", "Object.spec.template", "JSONPatch": what policies make.
  static bool IsTypeName(const CelNode& node) {
    if (node.kind == Kind::kField) return IsTypeName(node.children[0]);
    return node.kind == Kind::kVariable && (node.name == "Object" || node.name == "JSONPatch");
  }

  static CelNode IfPresent(CelNode node) {
    return MakeNode(Kind::kIfPresent, {}, {std::move(node)});
  }

  NodeOr Method(CelNode object, std::string name) {
    const bool is_fold = name == "all" || name == "exists" || name == "exists_one" ||
                         name == "existsOne" || name == "map" || name == "filter" ||
                         name == "optMap" || name == "optFlatMap";
    PINTLE_ASSIGN_OR_RETURN(std::vector<CelNode> arguments, List("(", ")"));
    // optional.of(x), sets.contains(a, b): the name of a library, not a value.
    const bool in_library = object.kind == Kind::kVariable &&
                            FindCelFunction(object.name + "." + name, arguments.size()) != nullptr;
    if (in_library) return Call(object.name + "." + name, std::move(arguments));
    if (!is_fold) {
      arguments.insert(arguments.begin(), std::move(object));
      return Call(std::move(name), std::move(arguments));
    }
    const size_t most = name == "map" ? 3 : 2;
    if (arguments.size() < 2 || arguments.size() > most) return Unsupported(name);
    if (arguments[0].kind != Kind::kVariable) return Unexpected();
    CelNode node = MakeNode(Kind::kFold, name == "existsOne" ? "exists_one" : name, {});
    node.variable = arguments[0].name;
    arguments[0] = std::move(object);
    node.children = std::move(arguments);
    return node;
  }

  NodeOr Call(std::string name, std::vector<CelNode> arguments) {
    if (name == "has") {
      if (arguments.size() != 1 || arguments[0].kind != Kind::kField)
        return absl::InvalidArgumentError("invalid argument to has() macro");
      arguments[0].kind = Kind::kHas;
      return std::move(arguments[0]);
    }
    if (FindCelFunction(name, arguments.size()) == nullptr) return Unsupported(name);
    return MakeNode(Kind::kCall, std::move(name), std::move(arguments));
  }

  static absl::Status Unsupported(const std::string& what) {
    return absl::UnimplementedError(what + " is not supported");
  }

  absl::StatusOr<std::vector<CelNode>> List(std::string_view open, std::string_view close) {
    std::vector<CelNode> items;
    PINTLE_RETURN_IF_ERROR(Expect(open));
    while (!Take(close)) {
      const bool may_be_absent = open == "[" && Take("?");
      PINTLE_ASSIGN_OR_RETURN(CelNode item, Choice());
      items.push_back(may_be_absent ? IfPresent(std::move(item)) : std::move(item));
      if (!Is(close)) PINTLE_RETURN_IF_ERROR(Expect(","));
    }
    return items;
  }

  NodeOr FieldName() {
    if (Now().kind != CelToken::Kind::kName) return Unexpected();
    CelNode key = MakeNode(Kind::kLiteral);
    key.value = Unescape(tokens_[at_++].text);
    return key;
  }

  // {key: value, ?key: value}. Of a type, its keys are the names of fields.
  NodeOr MapLiteral(bool of_type) {
    CelNode node = MakeNode(Kind::kMap);
    PINTLE_RETURN_IF_ERROR(Expect("{"));
    while (!Take("}")) {
      const bool may_be_absent = Take("?");
      PINTLE_ASSIGN_OR_RETURN(CelNode key, of_type ? FieldName() : Choice());
      PINTLE_RETURN_IF_ERROR(Expect(":"));
      PINTLE_ASSIGN_OR_RETURN(CelNode value, Choice());
      node.children.push_back(may_be_absent ? IfPresent(std::move(key)) : std::move(key));
      node.children.push_back(std::move(value));
      if (!Is("}")) PINTLE_RETURN_IF_ERROR(Expect(","));
    }
    return node;
  }

  NodeOr Alone() {
    const CelToken& token = Now();
    if (token.kind == CelToken::Kind::kValue) {
      CelNode node = MakeNode(Kind::kLiteral);
      node.value = token.value;
      ++at_;
      return node;
    }
    if (Is("[")) {
      PINTLE_ASSIGN_OR_RETURN(std::vector<CelNode> items, List("[", "]"));
      return MakeNode(Kind::kList, {}, std::move(items));
    }
    if (Is("{")) return MapLiteral(/*of_type=*/false);
    if (Take("(")) {
      PINTLE_ASSIGN_OR_RETURN(CelNode node, Choice());
      PINTLE_RETURN_IF_ERROR(Expect(")"));
      return node;
    }
    if (token.kind != CelToken::Kind::kName) return Unexpected();
    std::string name = token.text;
    ++at_;
    for (const auto& constant : {std::pair<std::string_view, nlohmann::json>("true", true),
                                 std::pair<std::string_view, nlohmann::json>("false", false),
                                 std::pair<std::string_view, nlohmann::json>("null", nullptr)}) {
      if (name != constant.first) continue;
      CelNode node = MakeNode(Kind::kLiteral);
      node.value = constant.second;
      return node;
    }
    if (!Is("(")) return MakeNode(Kind::kVariable, std::move(name));
    PINTLE_ASSIGN_OR_RETURN(std::vector<CelNode> arguments, List("(", ")"));
    return Call(std::move(name), std::move(arguments));
  }

  std::vector<CelToken> tokens_;
  size_t at_ = 0;
  int depth_ = 0;
};

// False: a variable that nobody sets.
bool KnowsVariables(const CelNode& node, std::vector<std::string>& known, std::string& unknown) {
  if (node.kind == Kind::kVariable) {
    if (std::find(known.begin(), known.end(), node.name) != known.end()) return true;
    unknown = node.name;
    return false;
  }
  for (size_t i = 0; i < node.children.size(); ++i) {
    const bool in_fold = node.kind == Kind::kFold && i > 0;
    if (in_fold) known.push_back(node.variable);
    const bool knows = KnowsVariables(node.children[i], known, unknown);
    if (in_fold) known.pop_back();
    if (!knows) return false;
  }
  return true;
}

bool Uses(const CelNode& node, std::string_view variable) {
  return (node.kind == Kind::kVariable && node.name == variable) ||
         std::any_of(node.children.begin(), node.children.end(),
                     [&](const CelNode& child) { return Uses(child, variable); });
}

}  // namespace

absl::StatusOr<std::shared_ptr<const CelExpression>> CelExpression::Parse(
    std::string_view text, std::vector<std::string> variables) {
  if (text.size() > kMaxCelText) return absl::InvalidArgumentError("the expression is too long");
  PINTLE_ASSIGN_OR_RETURN(std::vector<CelToken> tokens, SplitCel(text));
  PINTLE_ASSIGN_OR_RETURN(CelNode root, CelParser(std::move(tokens)).Parse());
  std::string unknown;
  if (!KnowsVariables(root, variables, unknown))
    return absl::UnimplementedError("undeclared reference to '" + unknown + "'");
  std::shared_ptr<CelExpression> expression(new CelExpression());
  expression->uses_old_self_ = Uses(root, "oldSelf");
  expression->root_ = std::move(root);
  return std::shared_ptr<const CelExpression>(std::move(expression));
}

}  // namespace pintle::server::kube
