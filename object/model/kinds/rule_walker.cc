#include "object/model/kinds/rule_walker.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/rule_plan.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

// Members and plans are both sorted by name, so one pass over the two finds every field. Moves
// `member` to the first one that is not before `name`; true if it has that name.
template <typename Iterator>
bool AdvanceToMember(Iterator& member, Iterator end, const std::string& name) {
  for (; member != end; ++member) {
    const std::string& key = member->first;
    const int order =
        key[0] == name[0] ? key.compare(name) : static_cast<unsigned char>(key[0]) - name[0];
    if (order >= 0) return order == 0;
  }
  return false;
}

// Whether ApplyDefaults would change nothing.
bool HasAllDefaults(const RulePlan& plan, FrozenValue object) {
  if (!object.is_object()) return true;
  std::string buffer;
  FrozenValue member = object.begin();
  for (const RulePlan::Default& step : plan.defaults) {
    const std::string_view name = step.field->name;
    while (member != object.end() && MemberName::Less(member.name(buffer), name)) ++member;
    if (member == object.end() || member.name(buffer) != name || member.is_null()) {
      if (step.value.is_null()) continue;
      return false;
    }
    if (step.below == nullptr) continue;
    if (step.field->shape == FieldShape::kSingle) {
      if (!HasAllDefaults(*step.below, member)) return false;
      continue;
    }
    for (const FrozenValue item : member) {
      if (!HasAllDefaults(*step.below, item)) return false;
    }
  }
  return true;
}

// `only`: one of its members, or empty.
void ApplyDefaults(const RulePlan& plan, Json& object, std::string_view only = {}) {
  if (!object.is_object()) return;
  auto& members = object.get_ref<Json::object_t&>();
  if (const auto frozen = members.frozen(); frozen && HasAllDefaults(plan, *frozen)) return;
  auto member = members.begin();
  for (const RulePlan::Default& step : plan.defaults) {
    if (!only.empty() && step.field->name != only) continue;
    if (!AdvanceToMember(member, members.end(), step.field->name)) {
      if (step.value.is_null()) continue;
      member = members.emplace_hint(member, step.field->name, step.value);
    }
    Json& value = (member++)->second;
    if (value.is_null()) value = step.value;
    if (step.below == nullptr) continue;
    if (step.field->shape == FieldShape::kSingle) {
      ApplyDefaults(*step.below, value);
    } else {
      for (Json& item : value) ApplyDefaults(*step.below, item);
    }
  }
}

// The path of a value, which becomes a string only for an error.
struct ValuePath {
  enum class Step { kMember, kKey, kIndex };

  const ValuePath* parent = nullptr;
  Step step = Step::kMember;
  std::string_view name{};
  size_t index = 0;

  [[gnu::cold]] std::string Text() const {
    if (parent == nullptr) return std::string(name);
    if (step == Step::kMember) return parent->Text().append(".").append(name);
    return step == Step::kKey ? Keyed(parent->Text(), name) : Indexed(parent->Text(), index);
  }
};

bool IsUnsetValue(const Field& field, const Json& value) {
  if (field.shape != FieldShape::kSingle) return value.empty();
  if (value.is_string()) return value.get_ref<const std::string&>().empty();
  return value.is_null() || (value.is_number() && field.kind != FieldKind::kRaw && value == 0);
}

class RuleWalker {
 public:
  explicit RuleWalker(FieldErrors& errors) : errors_(errors) {}

  // `old`: null unless immutable fields are compared. `path`: null for the whole object.
  void CheckObject(const RulePlan& plan, const Json& object, const Json* old,
                   const ValuePath* path) {
    if (!object.is_object()) return;
    const auto& members = object.get_ref<const Json::object_t&>();
    auto member = members.begin();
    for (const RulePlan::Check& check : plan.checks) {
      const std::string& name = check.field->name;
      const bool present =
          AdvanceToMember(member, members.end(), name) && !member->second.is_null();
      const FieldRules& rules = *check.rules;
      if (!present && check.if_absent.is_null() && !rules.nonempty && !rules.immutable) continue;
      const Json& value = present ? member->second : check.if_absent;
      const Json* before = old == nullptr || rules.is_mutable ? nullptr : &At(*old, {name});
      // Most updates leave the spec or the status alone, and only new errors count.
      if (path == nullptr && before != nullptr && value == *before) continue;
      const ValuePath here{.parent = path, .name = name};
      CheckField(check, value, before, here);
      if (rules.immutable && old != nullptr)
        ValidateImmutableField(plan.definition->name, name, object, *old,
                               path == nullptr ? "" : path->Text() + ".", errors_);
    }
  }

 private:
  void CheckField(const RulePlan::Check& check, const Json& value, const Json* old,
                  const ValuePath& path) {
    const FieldRules& rules = *check.rules;
    if (rules.nonempty && IsUnsetValue(*check.field, value))
      return AddRequired(errors_, path.Text(), rules.nonempty_detail);
    if (value.is_null()) return;
    if (check.field->shape == FieldShape::kList) return CheckList(check, value, path);
    if (check.field->shape == FieldShape::kSingle) return CheckValue(check, value, old, path);
    if (check.format != nullptr && check.format->of_whole_map)
      return CheckFormat(check, value, path);
    for (const auto& [key, each] : value.items())
      CheckValue(check, each, nullptr, {&path, ValuePath::Step::kKey, key});
  }

  void CheckList(const RulePlan::Check& check, const Json& list, const ValuePath& path) {
    const FieldRules& rules = *check.rules;
    if (rules.max_size && list.size() > *rules.max_size)
      return AddTooMany(errors_, path.Text(), list.size(), *rules.max_size);
    if (!list.is_array()) return;
    for (size_t i = 0; i < list.size(); ++i)
      CheckValue(check, list[i], nullptr, {&path, ValuePath::Step::kIndex, {}, i});
    if (rules.unique_by && list.size() > 1) CheckUnique(*rules.unique_by, list, path);
  }

  void CheckUnique(const std::string& key, const Json& list, const ValuePath& path) {
    const auto by_value = [](const Json* left, const Json* right) { return *left < *right; };
    std::set<const Json*, decltype(by_value)> seen;
    for (size_t i = 0; i < list.size(); ++i) {
      const Json& value = key.empty() ? list[i] : At(list[i], {key});
      if (!key.empty() && (value.is_null() || value == "")) continue;
      if (!seen.insert(&value).second)
        AddDuplicate(errors_, Indexed(path.Text(), i) + (key.empty() ? "" : "." + key), value);
    }
  }

  void CheckValue(const RulePlan::Check& check, const Json& value, const Json* old,
                  const ValuePath& path) {
    const FieldRules& rules = *check.rules;
    if (value.is_string()) {
      const auto& text = value.get_ref<const std::string&>();
      if (text.empty() && rules.or_empty) return;
      if (!rules.one_of.empty() && std::ranges::find(rules.one_of, text) == rules.one_of.end())
        AddNotSupported(errors_, path.Text(), value, rules.one_of);
      if (rules.max_size && check.field->shape == FieldShape::kSingle &&
          text.size() > *rules.max_size)
        AddTooLong(errors_, path.Text(), static_cast<int>(*rules.max_size));
    } else if (value.is_number_integer()) {
      const auto number = value.get<int64_t>();
      if (rules.min && number < rules.min->value)
        AddInvalid(errors_, path.Text(), value, rules.min->detail);
      if (rules.max && number > rules.max->value)
        AddInvalid(errors_, path.Text(), value, rules.max->detail);
    }
    if (check.format != nullptr) CheckFormat(check, value, path);
    if (check.below != nullptr) CheckObject(*check.below, value, old, &path);
  }

  // A bad value is checked twice, so that a good one needs no path.
  void CheckFormat(const RulePlan::Check& check, const Json& value, const ValuePath& path) {
    FieldErrors found;
    check.format->validate(value, {}, found);
    if (!found.empty()) check.format->validate(value, path.Text(), errors_);
  }

  FieldErrors& errors_;
};

void WalkWarnings(const RulePlan& plan, const Json& object, const ValuePath* parent,
                  Warnings& warnings) {
  for (const RulePlan::Warning& step : plan.warnings) {
    const ValuePath path{.parent = parent, .name = step.field->name};
    const Json& value = At(object, {path.name});
    if (IsUnsetValue(*step.field, value) || (parent == nullptr && path.name == "status")) continue;
    if (!step.text.empty()) AddWarning(warnings, path.Text(), step.text);
    const auto visit = [&](const Json& each, const ValuePath& at) {
      Warnings found;  // as in CheckFormat, a good value needs no path
      if (step.check != nullptr) step.check(each, {}, found);
      if (!found.empty()) step.check(each, at.Text(), warnings);
      if (step.below != nullptr) WalkWarnings(*step.below, each, &at, warnings);
    };
    if (!value.is_array()) visit(value, path);
    for (size_t i = 0; value.is_array() && i < value.size(); ++i)
      visit(value[i], {&path, ValuePath::Step::kIndex, {}, i});
  }
}

}  // namespace

Resource WithFieldRules(Resource row) {
  const RulePlan* plan = &RulePlanOf(row.definition);
  row.set_defaults = [plan, own = std::move(row.set_defaults)](Json& object) {
    ApplyDefaults(*plan, object);
    own(object);
  };
  row.validate = [plan, own = std::move(row.validate)](const Json& object, const Json* old,
                                                       FieldErrors& errors) {
    RuleWalker(errors).CheckObject(*plan, object, old, nullptr);
    own(object, old, errors);
  };
  if (row.warn == nullptr && !plan->warnings.empty()) {
    row.warn = [plan](const Json& object, const Json*, Warnings& warnings) {
      WalkWarnings(*plan, object, nullptr, warnings);
    };
  }
  if (row.set_status_defaults != nullptr) {
    row.set_status_defaults = [plan, own = std::move(row.set_status_defaults)](Json& object) {
      ApplyDefaults(*plan, object, "status");
      own(object);
    };
  }
  for (Subresource& part : row.subresources) {
    if (part.scope != UpdateScope::kPart) continue;
    part.validate = [plan, own = std::move(part.validate)](const Json& object, const Json& old,
                                                           FieldErrors& errors) {
      RuleWalker(errors).CheckObject(*plan, object, &old, nullptr);
      own(object, old, errors);
    };
  }
  return row;
}

void SetFieldDefaults(std::string_view definition, Json& object) {
  ApplyDefaults(RulePlanOf(definition), object);
}

void ValidateFields(std::string_view definition, const Json& value, std::string_view path,
                    FieldErrors& errors) {
  const ValuePath root{.name = path};
  RuleWalker(errors).CheckObject(RulePlanOf(definition), value, nullptr, &root);
}

void AddFieldWarnings(std::string_view definition, const Json& value, std::string_view path,
                      Warnings& warnings) {
  const ValuePath root{.name = path};
  WalkWarnings(RulePlanOf(definition), value, path.empty() ? nullptr : &root, warnings);
}

}  // namespace pintle::model
