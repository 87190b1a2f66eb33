#include "server/kube/admission/policy/policy_mutation.h"

#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "object/model/cel/json_values.h"
#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/model/ownership/merge.h"
#include "object/model/patch/patch.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// Within an Object{...}, each type is named after its field. `expected` is empty outside of one.
Result<Done> CheckTypeNames(const cel::Value& value, const std::string& expected) {
  if (value.json() != nullptr || !(value.is(cel::Kind::kMap) || value.is(cel::Kind::kList)))
    return Done{};
  const std::string name = value.schema() == nullptr ? "" : value.schema()->name;
  const bool is_object = name.starts_with("Object");
  if (is_object && !expected.empty() && name != expected)
    return BadRequest(StrCat("type mismatch: unexpected type name ", Quoted(name), ", expected ",
                             Quoted(expected),
                             ", which matches field name path from root Object type"));
  Result<Done> outcome = Done{};
  value.ForEach([&](const cel::Value& key, const cel::Value& item) {
    if (name != "JSONPatch" || item.schema() != nullptr)  // a patch's list or map is not checked
      outcome = CheckTypeNames(item, is_object ? StrCat(name, ".", key.text()) : expected);
    return outcome.ok();
  });
  return outcome;
}

// Go writes 6.0 as 6, so a computed double can fill an integer field.
void MakeWholeDoublesIntegers(Json& value) {
  if (value.is_number_float()) {
    const double number = value.get<double>();
    if (std::abs(number) < 0x1p63 && number == std::trunc(number))
      value = static_cast<int64_t>(number);
  } else if (value.is_structured()) {
    for (Json& part : value) MakeWholeDoublesIntegers(part);
  }
}

Result<Json> MutationAsJson(const cel::Value& result, cel::Budget& budget) {
  if (result.is_error()) return BadRequest(std::string(result.text()));
  std::optional<Json> json = cel::ToJson(result, budget);  // first, as it bounds the size
  if (!json || MeasureJson(*json).depth > kMaxJsonDepth)
    return BadRequest("the expression's result cannot be converted to JSON");
  KUBE_RETURN_IF_ERROR(CheckTypeNames(result, ""));
  MakeWholeDoublesIntegers(*json);
  return *std::move(json);
}

// To merge one would discard what the client has put there.
void FindAtomics(const Json& value, const ownership::ValueType& type, const std::string& path,
                 std::vector<std::string>& found) {
  if (!value.is_structured() || found.size() >= kMaxStrictProblems) return;
  const bool is_declared = type.definition != nullptr || (type.field != nullptr && !type.element &&
                                                          type.field->shape != FieldShape::kSingle);
  if (!is_declared) return;
  if (type.StructureOf(value) == ownership::Structure::kLeaf) found.push_back(path);
  for (const auto& [key, item] : value.items()) {
    if (value.is_array()) FindAtomics(item, type.Item(), StrCat(path, "[", key, "]"), found);
    if (value.is_object() && type.Names(key))
      FindAtomics(item, type.Member(key), StrCat(path, ".", key), found);
  }
}

}  // namespace

Result<Json> WithPolicyPatch(const Json& object, const ExpectedType& type, const cel::Value& result,
                             cel::Budget& budget) {
  KUBE_ASSIGN_OR_RETURN(Json patch, MutationAsJson(result, budget));
  for (Json& operation : patch) {
    if (operation.is_object()) operation.emplace("path", "");
  }
  Json patched = object;
  absl::Status status = RunJsonPatch(patched, patch);
  if (absl::IsFailedPrecondition(status)) return object;
  if (!status.ok()) return BadRequest(StrCat("JSON Patch: ", std::string(status.message())));
  for (const char* name : {"apiVersion", "kind"}) {
    if (!patched.is_object() || (patched.contains(name) && patched[name] != At(object, {name})))
      return InternalError(StrCat("the patch changes the object's ", name));
  }
  if (type.shape != nullptr || type.definition == nullptr) return patched;
  StrictProblems problems;
  status = DecodeObject(*type.definition, patched, &problems);
  if (!status.ok()) return InternalError(std::string(status.message()));
  if (!problems.empty()) return InternalError(problems.StrictError());
  return patched;
}

Result<Json> WithApplyConfiguration(const Json& object, const ExpectedType& type,
                                    const cel::Value& result, cel::Budget& budget) {
  KUBE_ASSIGN_OR_RETURN(Json applied, MutationAsJson(result, budget));
  if (!applied.is_object()) return BadRequest("the expression did not evaluate to an Object");
  for (const char* name : {"apiVersion", "kind"}) applied.erase(name);
  std::vector<std::string> problems = ownership::ProblemsOf(applied, type.definition);
  if (!problems.empty())
    return BadRequest(
        StrCat("error applying patch: failed to convert patch object to typed object: ",
               problems.size() > 1 ? "errors:\n  " : "", Join(problems, "\n  ")));
  FindAtomics(applied, {type.definition}, "", problems);
  if (!problems.empty())
    return BadRequest(
        "error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or "
        "structs: " +
        Join(problems, ", "));
  Json merged = object;
  ownership::Merge(merged, applied, type.definition);
  return merged;
}

}  // namespace pintle::server::kube
