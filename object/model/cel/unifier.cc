#include "object/model/cel/unifier.h"

#include <algorithm>
#include <memory>

namespace pintle::model::cel {
namespace {

constexpr int kMaxTypeDepth = 400;

bool AcceptsNull(const Type& type) {
  constexpr Kind kKinds[] = {Kind::kNull,     Kind::kObject,   Kind::kOpaque,
                             Kind::kOptional, Kind::kDuration, Kind::kTimestamp};
  return type.nullable || std::ranges::find(kKinds, type.kind) != std::end(kKinds);
}

bool IsUnknownType(const Type& type) {
  return type.kind == Kind::kDyn || type.kind == Kind::kVariable;
}

// Keeps the instance, and with it its schema, if no parameter changes.
template <typename Replace>
TypePtr WithParameters(const TypePtr& type, Replace replace) {
  std::vector<TypePtr> parameters = type->parameters;
  for (TypePtr& each : parameters) each = replace(each);
  if (parameters == type->parameters) return type;
  return std::make_shared<const Type>(Type{type->kind, std::move(parameters)});
}

}  // namespace

// One level of a recursion over types.
class Unifier::Descent {
 public:
  explicit Descent(Unifier& unifier) : unifier_(unifier) {
    --unifier_.steps_left_;
    if (++unifier_.depth_ > kMaxTypeDepth) unifier_.steps_left_ = -1;
  }
  ~Descent() { --unifier_.depth_; }
  Descent(const Descent&) = delete;
  Descent& operator=(const Descent&) = delete;

 private:
  Unifier& unifier_;
};

TypePtr Unifier::NewVariable() {
  bindings_.emplace_back();
  return std::make_shared<const Type>(
      Type{.kind = Kind::kVariable, .variable = bindings_.size() - 1});
}

TypePtr Unifier::Instantiate(const TypePtr& type, std::span<const TypePtr> variables) {
  if (type->kind == Kind::kVariable) return variables[type->variable];
  return WithParameters(type, [&](const TypePtr& each) { return Instantiate(each, variables); });
}

bool Unifier::Unify(std::span<const TypePtr> left, std::span<const TypePtr> right) {
  trail_.clear();
  if (std::ranges::equal(left, right, [this](auto& a, auto& b) { return Match(a, b); }))
    return true;
  for (; !trail_.empty(); trail_.pop_back()) bindings_[trail_.back().first] = trail_.back().second;
  return false;
}

bool Unifier::Match(const TypePtr& left, const TypePtr& right) {
  const Descent descent(*this);
  if (gave_up()) return false;
  if (left == right) return true;
  if (right->kind == Kind::kVariable) return Bind(right->variable, left);
  if (left->kind == Kind::kVariable) return Bind(left->variable, right);
  if (left->kind == Kind::kDyn || right->kind == Kind::kDyn) return true;
  if (left->kind == Kind::kNull) return AcceptsNull(*right);
  if (right->kind == Kind::kNull) return AcceptsNull(*left);
  if (left->kind != right->kind) return false;
  if (left->parameters.empty()) return SameType(*left, *right);
  return std::ranges::equal(left->parameters, right->parameters,
                            [this](auto& a, auto& b) { return Match(a, b); });
}

// A variable that is bound already widens: A is dyn after both int and dyn.
bool Unifier::Bind(size_t variable, const TypePtr& type) {
  const TypePtr bound = bindings_[variable];
  if (bound != nullptr && !Match(type, bound)) return false;
  const TypePtr& wanted = bound == nullptr ? type : MoreGeneral(type, bound);
  if (Mentions(*wanted, variable))
    return bound != nullptr || Resolve(type)->kind == Kind::kVariable;
  trail_.emplace_back(variable, bound);
  bindings_[variable] = wanted;
  return true;
}

bool Unifier::Mentions(const Type& type, size_t variable) {
  const Descent descent(*this);
  if (gave_up()) return true;
  if (type.kind != Kind::kVariable)
    return std::ranges::any_of(type.parameters,
                               [&](auto& each) { return Mentions(*each, variable); });
  const TypePtr& bound = bindings_[type.variable];
  return type.variable == variable || (bound != nullptr && Mentions(*bound, variable));
}

TypePtr Unifier::Resolve(const TypePtr& type, bool is_final) {
  const Descent descent(*this);
  if (gave_up()) return TypeOf(Kind::kDyn);
  if (type->kind != Kind::kVariable)
    return WithParameters(type, [&](const TypePtr& each) { return Resolve(each, is_final); });
  if (const TypePtr& bound = bindings_[type->variable]) return Resolve(bound, is_final);
  return is_final ? TypeOf(Kind::kDyn) : type;
}

bool Unifier::SaysNoMore(const Type& left, const Type& right) {
  const Descent descent(*this);
  if (gave_up() || IsUnknownType(left)) return true;
  return left.kind == right.kind &&
         std::ranges::equal(left.parameters, right.parameters,
                            [this](auto& a, auto& b) { return SaysNoMore(*a, *b); });
}

const TypePtr& Unifier::MoreGeneral(const TypePtr& left, const TypePtr& right) {
  return SaysNoMore(*left, *right) ? left : right;
}

}  // namespace pintle::model::cel
