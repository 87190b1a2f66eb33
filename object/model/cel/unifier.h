// Unifier: infers the type variables of one expression. Owner and thread: its checker's.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "object/model/cel/type.h"

namespace pintle::model::cel {

class Unifier {
 public:
  // A short expression can describe a type of exponential size, so the work is limited.
  explicit Unifier(int64_t max_steps) : steps_left_(max_steps) {}
  bool gave_up() const { return steps_left_ < 0; }

  TypePtr NewVariable();
  // `type` from a signature, with its variable i replaced by variables[i].
  TypePtr Instantiate(const TypePtr& type, std::span<const TypePtr> variables);

  // Whether each pair can be one type. Binds variables only if all can.
  bool Unify(std::span<const TypePtr> left, std::span<const TypePtr> right);
  bool Unify(const TypePtr& left, const TypePtr& right) { return Unify({&left, 1}, {&right, 1}); }

  // With bound variables replaced. `is_final`: the others become dyn.
  TypePtr Resolve(const TypePtr& type, bool is_final = false);

  // Of two types that unify, the one that says less.
  const TypePtr& MoreGeneral(const TypePtr& left, const TypePtr& right);

 private:
  class Descent;

  bool Match(const TypePtr& left, const TypePtr& right);
  bool Bind(size_t variable, const TypePtr& type);
  bool Mentions(const Type& type, size_t variable);
  bool SaysNoMore(const Type& left, const Type& right);

  std::vector<TypePtr> bindings_;                  // by variable; null: unbound
  std::vector<std::pair<size_t, TypePtr>> trail_;  // what the running Unify has overwritten
  int64_t steps_left_;
  int depth_ = 0;
};

}  // namespace pintle::model::cel
