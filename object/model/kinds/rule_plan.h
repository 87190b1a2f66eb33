// RulePlan: the fields of a built-in type that have a rule or a default, or lead to one, so that a
// write visits no others. Built once from the schema, immutable; any thread.
#pragma once

#include <string_view>
#include <vector>

#include "object/model/kinds/field_formats.h"
#include "object/model/kinds/warnings.h"
#include "object/model/schema/field_rules.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

struct RulePlan {
  struct Default {
    const Field* field = nullptr;
    Json value{};                     // for an absent field; null: it stays absent
    const RulePlan* below = nullptr;  // null: no defaults there
  };
  struct Check {
    const Field* field = nullptr;
    const FieldRules* rules = nullptr;  // never null
    const FieldFormat* format = nullptr;
    Json if_absent{};                 // checked in the place of an absent value; null: nothing is
    const RulePlan* below = nullptr;  // null: no rules there
  };
  struct Warning {
    const Field* field = nullptr;
    std::string_view text{};
    WarningCheck check = nullptr;
    const RulePlan* below = nullptr;  // null: no warnings there
  };

  const Definition* definition = nullptr;
  std::vector<Default> defaults;  // by name
  std::vector<Check> checks;      // by name
  std::vector<Warning> warnings;  // by name
};

// `definition`: "io.k8s.api.core.v1.Pod", which must exist.
const RulePlan& RulePlanOf(std::string_view definition);

}  // namespace pintle::model
