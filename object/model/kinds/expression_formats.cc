#include "object/model/kinds/expression_formats.h"

#include <re2/re2.h>

#include <string_view>

#include "absl/status/statusor.h"
#include "object/model/cel/program/program.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"

namespace pintle::model {
namespace {

cel::Environment DeviceEnvironment() {
  const cel::TypePtr& text = cel::TypeOf(cel::Kind::kString);
  const auto by_domain = [&](const cel::TypePtr& value) {
    return cel::MapOf(text, cel::MapOf(text, value));
  };
  const cel::TypePtr device = cel::ObjectOf(
      "kubernetes.DRADevice", {{"driver", text},
                               {"allowMultipleAllocations", cel::TypeOf(cel::Kind::kBool)},
                               {"attributes", by_domain(cel::TypeOf(cel::Kind::kDyn))},
                               {"capacity", by_domain(cel::OpaqueNamed("kubernetes.Quantity"))}});
  return {.variables = {{"device", device}}, .has_bindings = true};
}

// The sizes that a ResourceSlice allows.
cel::TypePtr LargestDevice() {
  const auto text = [](uint64_t bytes) {
    return std::make_shared<const cel::Type>(
        cel::Type{.kind = cel::Kind::kString, .max_size = bytes});
  };
  const auto map = [](cel::TypePtr key, cel::TypePtr value) {
    return std::make_shared<const cel::Type>(
        cel::Type{.kind = cel::Kind::kMap,
                  .parameters = {std::move(key), std::move(value)},
                  .is_open = true,
                  .max_size = 32});
  };
  const cel::TypePtr values = map(text(63), map(text(32), text(64)));
  return cel::ObjectOf("", {{"driver", text(63)}, {"attributes", values}, {"capacity", values}});
}

}  // namespace

void ValidateDeviceSelector(const Json& value, const std::string& field, FieldErrors& errors) {
  constexpr size_t kMaxBytes = 10240;  // the schema rejects a longer one
  constexpr uint64_t kMaxCost = 1'000'000;
  static const cel::Environment& environment = *new cel::Environment(DeviceEnvironment());
  const std::string text = value.is_string() ? value.get<std::string>() : "";
  if (text.size() > kMaxBytes || errors.full()) return;
  cel::CompileBudget budget;
  const absl::StatusOr<cel::ProgramPtr> program = cel::Program::Compile(text, environment, budget);
  if (!program.ok())
    return AddInvalid(errors, field, text,
                      StrCat("compilation failed: ", std::string(program.status().message())));
  if (!(*program)->Yields({cel::Kind::kBool, cel::Kind::kDyn}))
    return AddInvalid(
        errors, field, text,
        "must evaluate to bool or the unknown type, not " + ToString(*(*program)->type()));
  if ((*program)->MaxCost(*LargestDevice()) > kMaxCost)
    AddForbidden(errors, field, "too complex, exceeds cost limit");
}

void ValidateJsonPathSyntax(const Json& value, const std::string& field, FieldErrors& errors) {
  // One step of a path. A name ends only at a terminator, so it can hold nearly anything.
  static const RE2& step = *new RE2(
      R"re([ @$]|\[\?\(.*?\)\]|\.\.|\.(?:\\.|[^\s.,\[\]$@{}])*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')re"
      R"re(|\[ *(?:\*|'[^'\]]*'|-?\d*(?::-?\d*){0,2})(?: *, *(?:\*|'[^'\]]*'|-?\d*(?::-?\d*){0,2}))* *\])re"
      R"re(|[-+]?\d+(?:\.\d*)?|[\pL_][^\s.,\[\]$@{}]*|\}[^{]*\{)re");
  const std::string text(Trim(value.is_string() ? value.get<std::string>() : ""));
  if (text.empty()) return AddRequired(errors, field);
  re2::StringPiece rest(text);
  while (RE2::Consume(&rest, step)) continue;
  // What follows the last closing brace is plain text.
  if (rest.empty() || rest[0] == '}') return;
  AddInvalid(errors, field, text,
             StrCat("invalid JSONPath: unexpected ", Quoted(std::string(rest.data(), 1))));
}

}  // namespace pintle::model
