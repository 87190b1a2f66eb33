// Environment: the names that an expression may use beside the libraries. A value; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "object/model/cel/type.h"

namespace re2 {
class RE2;
}

namespace pintle::model::cel {

struct Variable {
  std::string name;  // may have dots
  TypePtr type;
};

struct Environment {
  std::vector<Variable> variables;  // evaluation takes their values in this order
  bool has_patch_types = false;     // Object{}, JSONPatch{} and jsonpatch.escapeKey()
  bool has_bindings = false;        // cel.bind()
  // The expression was accepted once, perhaps by an older release or a newer kube-apiserver. It may
  // have mixed lists, a result of type dyn, and a quantity's sign() as a method.
  bool is_stored = false;
};

// What all expressions and patterns of one object may take in memory.
struct CompileBudget {
  int64_t tokens = 500'000;
  int64_t regex_instructions = 5'000'000;
  // Generated schemas repeat a pattern many times, and one with Unicode classes is large.
  std::map<std::string, std::shared_ptr<const re2::RE2>, std::less<>> patterns{};
};

}  // namespace pintle::model::cel
