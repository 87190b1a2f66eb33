// CEL: agreement with what kube-apiserver does, and limits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <functional>

#include "object/model/cel/library/overload.h"
#include "object/model/cel/program/program.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/model/kinds/structural/schema_validation.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

using ::testing::HasSubstr;

// As tests/upstream/apiserver/expressions.py names it.
std::string OutcomeOfRule(const std::string& expression) {
  static const Json& subject =
      *new Json(Json::parse(std::ifstream("tests/upstream/apiserver/cel_self.json")));
  Json schema = subject["schema"];
  schema["x-kubernetes-validations"] = {{{"rule", expression}, {"message", "is false"}}};
  schema = {{"type", "object"}, {"properties", {{"spec", schema}}}};
  FieldErrors errors;
  CompileBudget budget;
  ValidateStructuralSchema(schema, false, "", budget, errors);
  if (!errors.empty())
    return errors.front().type == FieldError::Type::kForbidden ? "costly" : "invalid";
  ValidateCustomObject(CustomShape(schema), {{"spec", subject["value"]}}, nullptr, false, errors);
  if (errors.empty()) return "true";
  return errors.front().message == "Invalid value: is false" ? "false" : "error";
}

// "true", or the error.
std::string Evaluated(const std::string& text) {
  CompileBudget compile_budget;
  const absl::StatusOr<ProgramPtr> program = Program::Compile(text, {}, compile_budget);
  if (!program.ok()) return std::string(program.status().message().substr(0, 200));
  Budget budget(kObjectCostLimit);
  const Value value = (*program)->Evaluate({}, budget);
  return value.is_error() ? std::string(value.text()) : value.is_true() ? "true" : "other";
}

std::string Repeated(std::string_view text, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) all += text;
  return all;
}

TEST(CelRules, AgreeWithUpstream) {
  std::ifstream file("tests/upstream/apiserver/cel_expressions.txt");
  std::string expected;
  int count = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('[') && line.find(' ') == std::string::npos) {
      expected = line.substr(1, line.size() - 2);
    } else if (!line.starts_with('#')) {
      EXPECT_EQ(OutcomeOfRule(line), expected) << line;
      ++count;
    }
  }
  EXPECT_GT(count, 50);
}

TEST(CelProgram, PointsToTheMistake) {
  EXPECT_EQ(Evaluated("true &&\n 'é' + 1"),
            "ERROR: <input>:2:6: found no matching overload for '_+_' applied to '(string, int)'\n"
            " |  'é' + 1\n | .....^");
}

TEST(CelProgram, LimitsWhatItCompiles) {
  for (const std::string& deep :
       {Repeated("(", 300) + "1" + Repeated(")", 300), Repeated("[", 30'000),
        "1" + Repeated("+1", 300), "{}" + Repeated(".a", 300)})
    EXPECT_THAT(Evaluated(deep), HasSubstr("max recursion depth exceeded"));
  EXPECT_EQ(Evaluated("true" + Repeated("&&true", 10'000)), "true");
  EXPECT_THAT(Evaluated(Repeated(" ", Program::kMaxCodePoints) + "1"), HasSubstr("exceeds limit"));
  EXPECT_THAT(Evaluated("[1]" + Repeated(".map(x, {x: x})", 60)), HasSubstr("too complex"));
  CompileBudget few_tokens{.tokens = 3}, few_patterns{.regex_instructions = 1};
  EXPECT_FALSE(Program::Compile("1 + 2 + 3", {}, few_tokens).ok());
  EXPECT_FALSE(Program::Compile("''.matches('a') || ''.matches('b')", {}, few_patterns).ok());
}

TEST(CelProgram, CannotBuildValuesWithoutBound) {
  for (const char* step :
       {"x + x", "x.replace('a', x)", "x.findAll('a').join(x)", "'%s%s'.format([x, x])"})
    EXPECT_THAT(Evaluated("['aaaaaaaa']" + Repeated(std::string(".map(x, ") + step + ")", 30)),
                HasSubstr("cost"))
        << step;
  EXPECT_THAT(Evaluated("[[1]]" + Repeated(".map(x, x + x)", 30)), HasSubstr("cost budget"));
  EXPECT_THAT(Evaluated("[dyn(1)]" + Repeated(".map(x, dyn([[[[[[[[x]]]]]]]]))", 30)),
              HasSubstr("too deeply"));
  // Cheap to build, since the halves are shared, but not to print.
  EXPECT_THAT(
      Evaluated("'%s'.format([dyn(1)]" +
                Repeated(".map(x, dyn(['" + Repeated("a", 1000) + "', x, x].map(y, y)))", 60) +
                ")"),
      HasSubstr("cost budget"));
}

TEST(CelProgram, StopsAtTheCostOfOneExpression) {
  const std::string hundred = "[0" + Repeated(",1", 99) + "]";
  const std::string pairs = hundred + ".all(a, " + hundred + ".all(b, ";
  EXPECT_EQ(Evaluated(pairs + "a + b >= 0))"), "true");
  EXPECT_EQ(Evaluated(pairs + hundred + ".all(c, a + b + c >= 0))) || true"),
            "operation cancelled: actual cost limit exceeded");
}

TEST(CelProgram, HasTheListExtensions) {
  EXPECT_EQ(Evaluated("[3, 1, 3].distinct().sort() == [1, 3]"), "true");
  EXPECT_EQ(Evaluated("[[1], [2, 3]].flatten().reverse().slice(0, 1) == [3]"), "true");
  EXPECT_EQ(Evaluated("lists.range(3).sortBy(x, -x) == [2, 1, 0]"), "true");
}

TEST(CelProgram, RunsMoreWhenStored) {
  for (const char* text : {"[1, 'a'].size() == 2", "quantity('-1').sign() == -1"}) {
    CompileBudget compile_budget;
    EXPECT_FALSE(Program::Compile(text, {}, compile_budget).ok()) << text;
    const absl::StatusOr<ProgramPtr> stored =
        Program::Compile(text, {.is_stored = true}, compile_budget);
    ASSERT_TRUE(stored.ok()) << stored.status();
    Budget budget(kObjectCostLimit);
    EXPECT_TRUE((*stored)->Evaluate({}, budget).is_true()) << text;
  }
}

// Under the sanitizers this finds what a function assumes of its arguments without checking.
TEST(CelLibrary, TakesExtremeArguments) {
  const Json documents = Json::parse(
      R"([[], [1, "a", {}], ["a", 1], [1.5, null], {"a": 1}, "", "%s%.1", "é", "1Gi", "::/0"])");
  std::vector<Value> values = {Value(),
                               Value::Bool(true),
                               Value::Int(-1),
                               Value::Int(INT64_MIN),
                               Value::Int(INT64_MAX),
                               Value::Uint(UINT64_MAX),
                               Value::Double(1e300),
                               Value::Double(NAN),
                               Value::Duration(INT64_MIN),
                               Value::Bytes("\xff"),
                               Value::Timestamp(absl::UnixEpoch()),
                               Value::None(),
                               Value::Some(Value::Int(1))};
  for (const Json& each : documents) values.push_back(Value::OfJson(each, nullptr));
  int calls = 0;
  for (const std::string_view name :
       Split("_+_ _-_ _*_ _/_ _%_ -_ _<_ _==_ _[_] _[?_] @in size int uint double string timestamp "
             "duration charAt substring indexOf lastIndexOf replace split join format findAll trim "
             "sum max isSorted sort slice flatten getHours url ip cidr semver quantity "
             "optional.ofNonZeroValue unwrapOpt sets.equivalent",
             ' ')) {
    for (const Overload& overload : FindOverloads(name)) {
      std::vector<Value> arguments;
      const std::function<void()> extend = [&] {
        if (arguments.size() == overload.parameters.size()) {
          Budget budget(kObjectCostLimit);
          if (!overload.Accepts(arguments)) return;
          EXPECT_NO_THROW(overload.function({arguments, budget, nullptr})) << name;
          ++calls;
          return;
        }
        const Kind wanted = overload.parameters[arguments.size()]->kind;
        for (const Value& value : values) {
          if (wanted < Kind::kList && !value.is(wanted)) continue;
          arguments.push_back(value);
          extend();
          arguments.pop_back();
        }
      };
      extend();
    }
  }
  EXPECT_GT(calls, 1000);
}

}  // namespace
}  // namespace pintle::model::cel
