#include <array>
#include <map>
#include <utility>

#include "base/status_macros.h"
#include "server/kube/cel/expression.h"
#include "server/kube/cel/functions.h"

namespace pintle::server::kube {
namespace {

using Json = nlohmann::json;
using Kind = CelNode::Kind;

absl::Status NoSuchOverload() { return NoCelOverload(); }

bool IsAbsent(const CelValue& value) {
  return value.type == CelValue::Type::kOptional && value.json->empty();
}

// Roughly the memory that a copy takes; more than any budget if it is too deep to copy safely.
int64_t CopyBytes(const Json& value, int depth = 0) {
  constexpr int kMaxValueDepth = 200;
  constexpr int64_t kNodeBytes = 48;
  if (depth > kMaxValueDepth) return INT32_MAX;
  int64_t bytes = kNodeBytes;
  if (value.is_string()) bytes += std::ssize(value.get_ref<const std::string&>());
  if (!value.is_structured()) return bytes;
  for (auto it = value.begin(); it != value.end(); ++it)
    bytes +=
        CopyBytes(*it, depth + 1) + (value.is_object() ? kNodeBytes + std::ssize(it.key()) : 0);
  return bytes;
}

class CelEvaluator {
 public:
  CelEvaluator(int64_t& budget, const CelExpression::Named* named)
      : budget_(budget), named_(named) {}

  void Declare(std::string_view name, CelValue value) {
    variables_.emplace_back(name, std::move(value));
  }

  CelResult Evaluate(const CelNode& node) {
    if (--budget_ < 0) return CelCostExceeded();
    // The parser limits nesting, but not chains (a + b + …) or variables that use each other.
    constexpr int kMaxDepth = 1000;
    if (depth_ == kMaxDepth) return absl::InvalidArgumentError("nested too deeply");
    ++depth_;
    CelResult value = EvaluateNode(node);
    --depth_;
    return value;
  }

 private:
  // Every value that is built costs by its size, so the budget also bounds memory.
  absl::Status Charge(const Json& value) {
    constexpr int64_t kBytesPerStep = 256;
    budget_ -= CopyBytes(value) / kBytesPerStep;
    return budget_ < 0 ? CelCostExceeded() : absl::OkStatus();
  }

  CelResult Invoke(std::string_view function, CelArguments arguments) {
    CelResult result = FindCelFunction(function, arguments.size())(arguments);
    const bool is_new = result.ok() && result->json.use_count() == 1;  // no part of an argument
    if (is_new) PINTLE_RETURN_IF_ERROR(Charge(**result));
    return result;
  }

  CelResult EvaluateNode(const CelNode& node) {
    switch (node.kind) {
      case Kind::kLiteral:
        return CelValue::Borrow(node.value);
      case Kind::kVariable:
        return Variable(node.name);
      case Kind::kField:
        return Field(node);
      case Kind::kHas:
        return Has(node);
      case Kind::kCall:
        return Call(node);
      case Kind::kList:
      case Kind::kMap:
        return Structure(node);
      case Kind::kAnd:
        return Decide(node, false);
      case Kind::kOr:
        return Decide(node, true);
      case Kind::kChoose: {
        PINTLE_ASSIGN_OR_RETURN(const bool yes, Truth(node.children[0]));
        return Evaluate(node.children[yes ? 1 : 2]);
      }
      case Kind::kFold:
        return Fold(node);
      case Kind::kIfPresent:
        break;  // Structure looks at it
    }
    return NoSuchOverload();
  }

  absl::StatusOr<bool> Truth(const CelNode& node) {
    PINTLE_ASSIGN_OR_RETURN(const CelValue value, Evaluate(node));
    if (!value.json->is_boolean()) return NoSuchOverload();
    return value.json->get<bool>();
  }

  CelResult Variable(const std::string& name) {
    for (auto it = variables_.rbegin(); it != variables_.rend(); ++it) {
      if (it->first == name) return it->second;
    }
    return absl::InvalidArgumentError("no such attribute: " + name);
  }

  bool IsNamed(const CelNode& node) const {
    const CelNode& whole = node.children[0];
    return named_ != nullptr && whole.kind == Kind::kVariable && whole.name == "variables";
  }

  CelResult NamedValue(const std::string& name) {
    constexpr size_t kMostWithin = 50;
    const auto known = values_.find(name);
    if (known != values_.end()) return known->second;
    const auto found = named_->find(name);
    if (found == named_->end() || found->second == nullptr)
      return absl::InvalidArgumentError("no such key: " + name);
    if (++within_ > kMostWithin) return absl::InvalidArgumentError("variables refer to each other");
    CelResult value = Evaluate(found->second->root());
    --within_;
    return values_.emplace(name, std::move(value)).first->second;
  }

  CelResult Field(const CelNode& node) {
    if (IsNamed(node)) return NamedValue(node.name);
    PINTLE_ASSIGN_OR_RETURN(const CelValue object, Evaluate(node.children[0]));
    // What is read of what may be absent may be absent, too.
    if (object.type == CelValue::Type::kOptional) {
      const std::array<CelValue, 2> both = {object, CelValue::Of(node.name)};
      return Invoke("[?]", both);
    }
    if (!object.json->is_object()) return NoSuchOverload();
    const auto found = object.json->find(node.name);
    if (found == object.json->end()) return absl::InvalidArgumentError("no such key: " + node.name);
    return CelValue{{object.json, &*found}, CelValue::Type::kJson};
  }

  CelResult Has(const CelNode& node) {
    if (IsNamed(node)) return CelValue::Of(named_->contains(node.name));
    PINTLE_ASSIGN_OR_RETURN(const CelValue object, Evaluate(node.children[0]));
    if (!object.json->is_object()) return NoSuchOverload();
    return CelValue::Of(object.json->contains(node.name));
  }

  CelResult Call(const CelNode& node) {
    std::vector<CelValue> arguments;
    for (const CelNode& child : node.children) {
      PINTLE_ASSIGN_OR_RETURN(CelValue argument, Evaluate(child));
      // What is compared or copied costs by its size.
      budget_ -= static_cast<int64_t>(argument.json->size() / 8);
      arguments.push_back(std::move(argument));
    }
    return Invoke(node.name, arguments);
  }

  CelResult Structure(const CelNode& node) {
    Json made = node.kind == Kind::kList ? Json::array() : Json::object();
    for (size_t i = 0; i < node.children.size(); ++i) {
      const bool may_be_absent = node.children[i].kind == Kind::kIfPresent;
      const CelNode& child = may_be_absent ? node.children[i].children[0] : node.children[i];
      PINTLE_ASSIGN_OR_RETURN(const CelValue item, Evaluate(child));
      if (node.kind == Kind::kList) {
        PINTLE_RETURN_IF_ERROR(
            Put(item, may_be_absent, [&](const Json& it) { made.push_back(it); }));
        continue;
      }
      if (!item.is_string()) return NoSuchOverload();
      PINTLE_RETURN_IF_ERROR(Charge(*item));
      PINTLE_ASSIGN_OR_RETURN(const CelValue value, Evaluate(node.children[++i]));
      PINTLE_RETURN_IF_ERROR(Put(value, may_be_absent, [&](const Json& it) {
        made[item.json->get_ref<const std::string&>()] = it;
      }));
    }
    return CelValue::Of(std::move(made));
  }

  template <typename Take>
  absl::Status Put(const CelValue& value, bool may_be_absent, Take take) {
    PINTLE_RETURN_IF_ERROR(Charge(*value));
    if (!may_be_absent) {
      take(*value);
      return absl::OkStatus();
    }
    if (value.type != CelValue::Type::kOptional) return NoSuchOverload();
    if (!IsAbsent(value)) take(value.json->front());
    return absl::OkStatus();
  }

  // || and &&: one side that decides is enough, even if the other one is an error.
  CelResult Decide(const CelNode& node, bool deciding) {
    const absl::StatusOr<bool> left = Truth(node.children[0]);
    if (left.ok() && *left == deciding) return CelValue::Of(deciding);
    const absl::StatusOr<bool> right = Truth(node.children[1]);
    if (right.ok() && *right == deciding) return CelValue::Of(deciding);
    if (!left.ok()) return left.status();
    if (!right.ok()) return right.status();
    return CelValue::Of(!deciding);
  }

  // The items of a list, or the keys of a map.
  static CelValue Item(const CelValue& whole, const Json::const_iterator& it) {
    if (whole.json->is_object()) return CelValue::Of(it.key());
    return {{whole.json, &*it}, CelValue::Type::kJson};
  }

  // optional.optMap(x, f(x)): nothing stays nothing.
  CelResult MapOptional(const CelNode& node, const CelValue& whole) {
    if (whole.type != CelValue::Type::kOptional) return NoSuchOverload();
    if (IsAbsent(whole)) return whole;
    Declare(node.variable, {{whole.json, &whole.json->front()}, CelValue::Type::kJson});
    CelResult mapped = Evaluate(node.children[1]);
    variables_.pop_back();
    if (!mapped.ok() || node.name == "optFlatMap") return mapped;
    PINTLE_RETURN_IF_ERROR(Charge(**mapped));
    return CelValue::Of(Json::array({**mapped}), CelValue::Type::kOptional);
  }

  CelResult Fold(const CelNode& node) {
    PINTLE_ASSIGN_OR_RETURN(const CelValue whole, Evaluate(node.children[0]));
    if (node.name == "optMap" || node.name == "optFlatMap") return MapOptional(node, whole);
    if (!whole.is_collection()) return NoSuchOverload();
    const bool makes_list = node.name == "map" || node.name == "filter";
    Json list = Json::array();
    int64_t held = 0;
    absl::Status error;
    for (auto it = whole.json->begin(); it != whole.json->end(); ++it) {
      const CelValue item = Item(whole, it);
      Declare(node.variable, item);
      const absl::Status step = makes_list ? Collect(node, item, list) : Count(node, held);
      variables_.pop_back();
      if (makes_list && !step.ok()) return step;
      if (!step.ok()) error = step;
      if (node.name == "exists" && held > 0) return CelValue::Of(true);
      if (node.name == "all" && step.ok() && held == 0) return CelValue::Of(false);
      if (node.name == "all") held = 0;
    }
    if (makes_list) return CelValue::Of(std::move(list));
    if (!error.ok()) return error;
    return CelValue::Of(node.name == "all" || (node.name == "exists_one" && held == 1));
  }

  absl::Status Count(const CelNode& node, int64_t& held) {
    PINTLE_ASSIGN_OR_RETURN(const bool holds, Truth(node.children[1]));
    if (holds) ++held;
    return absl::OkStatus();
  }

  absl::Status Collect(const CelNode& node, const CelValue& item, Json& list) {
    const bool has_filter = node.name == "filter" || node.children.size() == 3;
    if (has_filter) {
      PINTLE_ASSIGN_OR_RETURN(const bool holds, Truth(node.children[1]));
      if (!holds) return absl::OkStatus();
    }
    if (node.name == "filter") {
      list.push_back(*item);
      return Charge(*item);
    }
    PINTLE_ASSIGN_OR_RETURN(const CelValue mapped, Evaluate(node.children.back()));
    list.push_back(*mapped);
    return Charge(*mapped);
  }

  int64_t& budget_;
  int depth_ = 0;
  const CelExpression::Named* const named_;  // may be null
  std::map<std::string, CelResult> values_;  // of those
  size_t within_ = 0;                        // how many are being evaluated
  std::vector<std::pair<std::string_view, CelValue>> variables_;
};

}  // namespace

absl::StatusOr<Json> CelExpression::Evaluate(const Json& self, const Json* old_self,
                                             int64_t& budget) const {
  Variables variables = {{"self", &self}};
  if (old_self != nullptr) variables.emplace_back("oldSelf", old_self);
  return EvaluateWith(variables, budget);
}

absl::StatusOr<Json> CelExpression::EvaluateWith(const Variables& variables, int64_t& budget,
                                                 const Named* named) const {
  CelEvaluator evaluator(budget, named);
  for (const auto& [name, value] : variables) evaluator.Declare(name, CelValue::Borrow(*value));
  PINTLE_ASSIGN_OR_RETURN(const CelValue value, evaluator.Evaluate(root_));
  return *value;
}

}  // namespace pintle::server::kube
