// x-kubernetes-validations: each rule sees the value that it stands at, and what was there before.
#include <map>

#include "server/kube/custom/values.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kCelBudget = 500'000;  // steps for one object: some 50 ms at worst

const char* ShownType(const Json& value) {
  if (value.is_object()) return "object";
  if (value.is_array()) return "array";
  if (value.is_boolean()) return "boolean";
  if (value.is_number()) return value.is_number_integer() ? "integer" : "number";
  return "string";
}

class RuleChecker {
 public:
  explicit RuleChecker(FieldErrors& errors) : errors_(errors) {}

  void Check(const StructuralSchema& schema, const Json& value, const Json* old,
             const std::string& at) {
    if (value.is_null() || budget_ < 0) return;
    if (schema.rules != nullptr) {
      for (const SchemaRule& rule : schema.rules->expressions) Apply(rule, value, old, at);
    }
    if (value.is_array() && schema.items != nullptr) {
      const std::map<Json, const Json*> old_items = ItemsByKey(schema, old);
      for (size_t i = 0; i < value.size(); ++i) {
        const auto same =
            old_items.empty() ? old_items.end() : old_items.find(KeyOf(schema, value[i]));
        Check(*schema.items, value[i], same == old_items.end() ? nullptr : same->second,
              Indexed(at, i));
      }
    }
    if (!value.is_object()) return;
    for (auto it = value.begin(); it != value.end(); ++it) {
      const StructuralSchema* field = schema.FindProperty(it.key());
      if (field == nullptr) field = schema.additional.get();
      if (field == nullptr) continue;
      const Json* before = old == nullptr ? nullptr : &At(*old, {it.key()});
      if (before != nullptr && before->is_null()) before = nullptr;
      Check(*field, *it, before, at.empty() ? it.key() : at + "." + it.key());
    }
  }

 private:
  static Json KeyOf(const StructuralSchema& list, const Json& item) {
    Json key = Json::array();
    for (const std::string& name : list.rules->list_map_keys) key.push_back(At(item, {name}));
    return key;
  }

  // Only the items of a list of type map can be matched with their old values.
  static std::map<Json, const Json*> ItemsByKey(const StructuralSchema& list, const Json* old) {
    std::map<Json, const Json*> items;
    if (old == nullptr || !old->is_array() || list.rules == nullptr ||
        list.rules->list_map_keys.empty())
      return items;
    for (const Json& item : *old) items.emplace(KeyOf(list, item), &item);
    return items;
  }

  void Apply(const SchemaRule& rule, const Json& value, const Json* old, const std::string& at) {
    if (rule.expression->uses_old_self() && old == nullptr) return;
    const absl::StatusOr<Json> holds = rule.expression->Evaluate(value, old, budget_);
    if (holds.ok() && *holds == true) return;
    std::string what = rule.message.empty() ? "failed rule: " + rule.rule : rule.message;
    if (!holds.ok()) {
      const std::string why(holds.status().message());
      what = absl::IsResourceExhausted(holds.status()) ? why : why + " evaluating rule: " + what;
    } else if (rule.message_expression != nullptr) {
      const absl::StatusOr<Json> made = rule.message_expression->Evaluate(value, old, budget_);
      if (made.ok() && made->is_string()) what = made->get<std::string>();
    }
    Blame(rule, ShownType(value), at + rule.field_path, what);
  }

  void Blame(const SchemaRule& rule, const std::string& type, std::string field,
             const std::string& what) {
    if (field.starts_with('.')) field.erase(0, 1);
    if (field.empty()) field = "<nil>";
    if (rule.reason == "FieldValueForbidden") return AddForbidden(errors_, field, what);
    if (rule.reason == "FieldValueRequired") return AddRequired(errors_, field, what);
    if (rule.reason == "FieldValueDuplicate") return AddDuplicate(errors_, field, type);
    AddInvalid(errors_, field, type, what);
  }

  FieldErrors& errors_;
  int64_t budget_ = kCelBudget;
};

}  // namespace

void ValidateCustomRules(const StructuralSchema& schema, const Json& object, const Json* old,
                         FieldErrors& errors) {
  RuleChecker(errors).Check(schema, object, old, "");
}

}  // namespace pintle::server::kube
