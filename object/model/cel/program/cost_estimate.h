// The worst-case cost of an expression, from the sizes that its schema allows. It follows
// kube-apiserver's estimate, so that both accept the same CRDs. Pure; any thread.
#pragma once

#include <cstdint>

#include "object/model/cel/ast.h"

namespace pintle::model::cel {

// `self`: the type of every variable. Saturates.
uint64_t EstimateCost(const Node& root, const Type& self);

}  // namespace pintle::model::cel
