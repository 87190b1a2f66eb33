// x-kubernetes-validations: each rule sees the value that it stands at, and the one before.
#include <string>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/field_path.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/model/kinds/structural/rules.h"
#include "object/model/kinds/warnings.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxRuleMessageBytes = 5 << 10;

// A value that rules are run on.
struct Subject {
  const StructuralSchema& schema;
  const Json& value;
  const Correlation& correlation;
  const Correlation& nearest;  // its own, or else that of the nearest parent with an old value
  std::string path;
};

// For the object itself, without its metadata.
bool HasSameContent(const Subject& subject) {
  const Json* old = subject.correlation.old();
  if (old == nullptr) return subject.nearest.IsUnchanged();
  if (!subject.path.empty()) return *old == subject.value;
  Json with_old_metadata = subject.value;
  with_old_metadata["metadata"] = At(*old, {"metadata"});
  return with_old_metadata == *old;
}

class RuleRunner {
 public:
  RuleRunner(const RuleSet& rules, cel::Budget& budget, bool ratchets, FieldErrors& errors)
      : rules_(rules), budget_(budget), ratchets_(ratchets), errors_(errors) {}

  void Visit(const StructuralSchema& schema, const Json& value, const Correlation& correlation,
             const Correlation& parent, const std::string& path) {
    const Subject subject{schema, value, correlation,
                          correlation.old() != nullptr ? correlation : parent, path};
    if (value.is_null()) return;
    if (const NodeRules* node = rules_.Find(schema)) {
      for (size_t i = 0; i < node->rules.size() && GoesOn(); ++i)
        Run(subject, *node, schema.rules().expressions[i], node->rules[i]);
    }
    if (value.is_array() && schema.items != nullptr && schema.items->has_expressions) {
      // The schema's type has changed, and ratcheting has let the old list through.
      if (schema.type == StructuralSchema::Type::kObject && !value.empty())
        return Reject(subject,
                      "rule compiler initialization error: failed to convert to declType for CEL "
                      "validation rules");
      for (size_t i = 0; i < value.size() && GoesOn(); ++i)
        Visit(*schema.items, value[i], correlation.Item(i), subject.nearest, Indexed(path, i));
    }
    for (auto it = value.begin(); value.is_object() && it != value.end() && GoesOn(); ++it) {
      const StructuralSchema* member = schema.FindMember(it.key());
      if (member == nullptr || !member->has_expressions) continue;
      Visit(*member, *it, correlation.Member(it.key()), subject.nearest,
            member == schema.additional.get() ? Keyed(path, it.key()) : ChildPath(path, it.key()));
    }
  }

 private:
  // Whenever this turns false, an error says so.
  bool GoesOn() const { return budget_.ok() && !errors_.full(); }

  void Run(const Subject& subject, const NodeRules& node, const SchemaRule& rule,
           const CompiledRule& compiled) {
    if (!compiled.program.ok()) {
      // It was stored by a release that checked less. Nobody knows whether a change would pass it.
      if (!HasSameContent(subject))
        Reject(subject,
               StrCat("rule compile error: ", std::string(compiled.program.status().message())));
      return;
    }
    const Json* old = subject.correlation.old();
    const bool has_old = old != nullptr && !old->is_null();
    if (compiled.uses_old_self() && !has_old && rule.optional_old_self != true) return;
    cel::Value variables[] = {
        cel::Value::OfJson(subject.value, node.type.get()),
        has_old ? cel::Value::OfJson(*old, node.type.get()) : cel::Value::None()};
    if (has_old && rule.optional_old_self == true) variables[1] = cel::Value::Some(variables[1]);
    const cel::Value result = (*compiled.program)->Evaluate(variables, budget_);
    if (result.is_true()) return;
    if (result.is_error()) return Reject(subject, DescribeError(result.text(), rule));
    if (ratchets_ && !compiled.uses_old_self() && subject.nearest.IsUnchanged())
      return rules_.has_excused.store(true);
    Blame(subject, rule, Message(rule, compiled, variables));
  }

  std::string DescribeError(std::string_view error, const SchemaRule& rule) const {
    const std::string_view name = Trim(rule.message.empty() ? rule.rule : rule.message);
    if (budget_.exhausted()) return std::string(error);
    if (!budget_.ok())
      return StrCat(
          "'", error,
          "': no further validation rules will be run due to call cost exceeds limit for rule: ",
          name);
    if (!error.starts_with("no such overload")) return StrCat(error, " evaluating rule: ", name);
    return StrCat("'", error,
                  "': call arguments did not match a supported operator, function or macro "
                  "signature for rule: ",
                  name);
  }

  std::string Message(const SchemaRule& rule, const CompiledRule& compiled,
                      std::span<const cel::Value> variables) {
    if (compiled.message.ok() && *compiled.message != nullptr) {
      const cel::Value made = (*compiled.message)->Evaluate(variables, budget_);
      const std::string_view text = made.is(cel::Kind::kString) ? Trim(made.text()) : "";
      if (!text.empty() && text.size() <= kMaxRuleMessageBytes && !Contains(text, "\n"))
        return std::string(text);
    }
    return rule.message.empty() ? StrCat("failed rule: ", Trim(rule.rule))
                                : std::string(Trim(rule.message));
  }

  void Reject(const Subject& subject, const std::string& why) {
    AddInvalid(errors_, subject.path.empty() ? "<nil>" : subject.path, subject.schema.type_name(),
               why);
  }

  void Blame(const Subject& subject, const SchemaRule& rule, const std::string& why) {
    std::string field = subject.path;
    const absl::StatusOr<FieldPath> below = ResolveFieldPath(subject.schema, rule.field_path);
    if (below.ok() && !below->text.empty()) field = ChildPath(field, below->text);
    if (field.empty()) field = "<nil>";
    if (rule.reason == "FieldValueForbidden") return AddForbidden(errors_, field, why);
    if (rule.reason == "FieldValueRequired") return AddRequired(errors_, field, why);
    const std::string shown = subject.value.is_structured() ? "" : ": " + Dump(subject.value);
    if (rule.reason == "FieldValueDuplicate")
      return errors_.Add({FieldError::Type::kDuplicate, field, "Duplicate value" + shown});
    errors_.Add({FieldError::Type::kInvalid, field, StrCat("Invalid value", shown, ": ", why)});
  }

  const RuleSet& rules_;
  cel::Budget& budget_;
  const bool ratchets_;
  FieldErrors& errors_;
};

}  // namespace

void ValidateRules(const RuleSet& rules, const StructuralSchema& schema, const Json& value,
                   const Correlation& correlation, const std::string& path, cel::Budget& budget,
                   FieldErrors& errors) {
  RuleRunner(rules, budget, /*ratchets=*/true, errors).Visit(schema, value, correlation, {}, path);
}

void WarnOfExcusedRules(const CustomShape& shape, const Json& object, const Json& old,
                        Warnings& warnings) {
  if (!shape.rules().has_excused) return;
  cel::Budget budget(cel::kObjectCostLimit);
  FieldErrors excused;
  RuleRunner(shape.rules(), budget, /*ratchets=*/false, excused)
      .Visit(shape.schema(), object, {shape.schema(), object, &old}, {}, "");
  for (const FieldError& error : excused) AddWarning(warnings, error.field, error.message);
}

}  // namespace pintle::model
