#include "object/model/kinds/structural/rules.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "object/model/cel/library/overload.h"
#include "object/text.h"

namespace pintle::model {
namespace {

using cel::Kind;

// Sizes that a schema leaves open are those that fit into a request.
constexpr uint64_t kRequestContentBytes = (uint64_t{3} << 20) - 2;
constexpr size_t kMaxTypeNameBytes = 200;

struct SchemaType {
  cel::TypePtr type;  // null: it has none
  uint64_t min_json_bytes = 2;
};

uint64_t SizeLimit(const std::optional<int64_t>& stated, uint64_t otherwise, uint64_t factor = 1) {
  return stated
             ? cel::SaturatingMultiply(static_cast<uint64_t>(std::max<int64_t>(*stated, 0)), factor)
             : otherwise;
}

SchemaType Sized(cel::Type type, uint64_t max_size, uint64_t min_json_bytes = 2) {
  type.max_size = max_size;
  return {std::make_shared<const cel::Type>(std::move(type)), min_json_bytes};
}

SchemaType StringType(const ValueRules& rules) {
  if (rules.format == "byte")
    return Sized({Kind::kBytes}, SizeLimit(rules.max_length, kRequestContentBytes));
  if (rules.format == "duration") return Sized({Kind::kDuration}, 32, 3);
  if (rules.format == "date") return Sized({Kind::kTimestamp}, 12, 12);
  if (rules.format == "date-time") return Sized({Kind::kTimestamp}, 32, 21);
  uint64_t longest = rules.allowed.empty() ? kRequestContentBytes : 0;
  for (const Json& each : rules.allowed) {
    if (each.is_string())
      longest = std::max<uint64_t>(longest, each.get_ref<const std::string&>().size());
  }
  return Sized({Kind::kString},
               SizeLimit(rules.max_length, longest, 4));  // four bytes for a character
}

class RuleCompiler {
 public:
  RuleCompiler(const StructuralSchema& root, bool is_stored, cel::CompileBudget& budget,
               std::map<const StructuralSchema*, NodeRules>& nodes)
      : root_(root), is_stored_(is_stored), budget_(budget), nodes_(nodes) {}

  void Visit(const StructuralSchema& schema) {
    if (!schema.has_expressions) return;
    if (!schema.rules().expressions.empty()) {
      const SchemaType self = TypeFor(schema, "selfType");
      NodeRules& node = nodes_[&schema] = {self.type, self.min_json_bytes};
      for (const SchemaRule& rule : schema.rules().expressions)
        node.rules.push_back(Compile(rule, self.type));
    }
    for (const auto& property : schema.properties) Visit(*property.second);
    if (schema.additional != nullptr) Visit(*schema.additional);
    if (schema.items != nullptr) Visit(*schema.items);
  }

 private:
  CompiledRule Compile(const SchemaRule& rule, const cel::TypePtr& self) {
    if (self == nullptr)
      return {absl::InvalidArgumentError(
          "failed to construct type information for x-kubernetes-validations rules")};
    const cel::Environment environment{
        .variables = {{"self", self},
                      {"oldSelf", rule.optional_old_self == true ? cel::OptionalOf(self) : self}},
        .is_stored = is_stored_};
    const auto compile = [&](const std::string& text, Kind result, std::string_view failed,
                             const char* wrong_type) -> absl::StatusOr<cel::ProgramPtr> {
      absl::StatusOr<cel::ProgramPtr> program = cel::Program::Compile(text, environment, budget_);
      if (!program.ok())
        return absl::InvalidArgumentError(StrCat(failed, std::string(program.status().message())));
      if (!(*program)->Yields({result})) return absl::InvalidArgumentError(wrong_type);
      return program;
    };
    CompiledRule compiled{compile(
        rule.rule, Kind::kBool, "compilation failed: ", "cel expression must evaluate to a bool")};
    if (compiled.program.ok() && !rule.message_expression.empty())
      compiled.message = compile(
          rule.message_expression, Kind::kString,
          "messageExpression compilation failed: ", "messageExpression must evaluate to a string");
    return compiled;
  }

  SchemaType TypeFor(const StructuralSchema& schema, const std::string& name) {
    if (const auto known = types_.find(&schema); known != types_.end()) return known->second;
    SchemaType type = MakeType(schema, name.substr(0, kMaxTypeNameBytes));
    return types_[&schema] = std::move(type);
  }

  SchemaType MakeType(const StructuralSchema& schema, const std::string& name) {
    if (schema.int_or_string)
      return Sized({Kind::kDyn}, SizeLimit(schema.rules().max_length, kRequestContentBytes, 4), 1);
    switch (schema.type) {
      case StructuralSchema::Type::kBoolean:
        return {cel::TypeOf(Kind::kBool), 4};
      case StructuralSchema::Type::kInteger:
        return {cel::TypeOf(Kind::kInt), 1};
      case StructuralSchema::Type::kNumber:
        return {cel::TypeOf(Kind::kDouble), 1};
      case StructuralSchema::Type::kString:
        return StringType(schema.rules());
      case StructuralSchema::Type::kArray:
        return ListType(schema, name);
      case StructuralSchema::Type::kObject:
        return schema.additional != nullptr ? MapType(schema, name) : ObjectType(schema, name);
      default:
        return {};
    }
  }

  SchemaType ListType(const StructuralSchema& schema, const std::string& name) {
    const SchemaType item =
        schema.items == nullptr ? SchemaType() : TypeFor(*schema.items, name + ".@idx");
    if (item.type == nullptr) return {};
    return Sized(
        {.kind = Kind::kList,
         .parameters = {item.type},
         .is_unordered = schema.list_type != StructuralSchema::ListType::kAtomic,
         .list_keys = schema.rules().list_map_keys},
        SizeLimit(schema.rules().max_items, kRequestContentBytes / (item.min_json_bytes + 1)));
  }

  SchemaType MapType(const StructuralSchema& schema, const std::string& name) {
    const SchemaType value = TypeFor(*schema.additional, name + ".@elem");
    if (value.type == nullptr) return {};
    return Sized({Kind::kMap, {cel::TypeOf(Kind::kString), value.type}},
                 SizeLimit(schema.rules().max_properties,
                           kRequestContentBytes / (value.min_json_bytes + 6)));
  }

  SchemaType ObjectType(const StructuralSchema& schema, const std::string& name) {
    cel::Type object{.kind = Kind::kObject, .name = name};
    uint64_t min_json_bytes = 2;
    std::vector<std::string> required = schema.rules().required;
    std::ranges::sort(required);
    for (const auto& [field, property] : schema.properties) {
      const SchemaType type = TypeFor(*property, StrCat(name, ".", field));
      if (type.type == nullptr) continue;
      object.fields[field] = type.type;
      if (property->default_value == nullptr && std::ranges::binary_search(required, field))
        min_json_bytes += field.size() + type.min_json_bytes + 4;
    }
    if (&schema == &root_ || schema.embedded_resource) AddResourceFields(object);
    return Sized(std::move(object), 0, min_json_bytes);
  }

  // Unless the schema describes all of them itself.
  static void AddResourceFields(cel::Type& object) {
    auto& fields = object.fields;
    if (fields.contains("kind") && fields.contains("apiVersion") && fields.contains("metadata") &&
        fields["metadata"]->fields.contains("name") &&
        fields["metadata"]->fields.contains("generateName"))
      return;
    constexpr uint64_t kMaxNameLength = 253;
    const cel::TypePtr stated = fields["metadata"];
    const auto name_type = [&stated](const std::string& field, uint64_t max_length) {
      uint64_t bytes = 4 * max_length;
      if (stated != nullptr && stated->fields.contains(field))
        bytes = std::min(bytes, stated->fields.at(field)->max_size);
      return Sized({Kind::kString}, bytes).type;
    };
    fields["kind"] = fields["apiVersion"] = StringType({}).type;
    fields["metadata"] =
        cel::ObjectOf(object.name + ".metadata",
                      {{"name", name_type("name", kMaxNameLength)},
                       {"generateName", name_type("generateName", kMaxNameLength - 1)}});
  }

  const StructuralSchema& root_;
  const bool is_stored_;
  cel::CompileBudget& budget_;
  std::map<const StructuralSchema*, NodeRules>& nodes_;
  std::map<const StructuralSchema*, SchemaType> types_;
};

}  // namespace

RuleSet::RuleSet(const StructuralSchema& root, bool is_stored, cel::CompileBudget& budget) {
  RuleCompiler(root, is_stored, budget, nodes_).Visit(root);
}

const NodeRules* RuleSet::Find(const StructuralSchema& node) const {
  const auto found = nodes_.find(&node);
  return found == nodes_.end() ? nullptr : &found->second;
}

}  // namespace pintle::model
