// Expressions of validation rules: a table of texts and what they are.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/kube/cel/expression.h"
#include "server/kube/cel/functions.h"

namespace pintle::server::kube {
namespace {

using Json = nlohmann::json;

const Json& Self() {
  static const Json& self = *new Json(Json::parse(R"({
    "n":3,"f":1.5,"s":"Hello","on":true,"list":[1,2,3],"names":["a","b"],"empty":[],
    "map":{"k":"v","x-y":1},"ports":[{"name":"http","port":80},{"name":"tls","port":443}],
    "ttl":"90s","if":7})"));
  return self;
}

// The value as JSON, or the error.
std::string Value(const char* text, const Json* old = nullptr) {
  const auto parsed = CelExpression::Parse(text);
  if (!parsed.ok()) return std::string(parsed.status().message());
  int64_t budget = 10'000;
  const absl::StatusOr<Json> value = (*parsed)->Evaluate(Self(), old, budget);
  return value.ok() ? value->dump() : std::string(value.status().message());
}

TEST(CelExpression, HasTheValueThatTheLanguageSays) {
  const struct {
    const char* text;
    const char* value;
  } cases[] = {
      {"self.n + 2 * 3", "9"},
      {"(self.n + 2) * 3", "15"},
      {"-self.n - -1", "-2"},
      {"7 / 2", "3"},
      {"7 % 4", "3"},
      {"self.f * 2.0", "3.0"},
      {"self.n >= 3 && self.n < 4", "true"},
      {"self.n == 3.0", "true"},
      {"!self.on || self.s == 'Hello'", "true"},
      {"self.on ? 'yes' : 'no'", "\"yes\""},
      {"self.s + ' ' + \"World\"", "\"Hello World\""},
      {R"(r'a\d' + '\x41\u00e4\n')", R"("a\\dAä\n")"},
      {"self.list[1]", "2"},
      {"self.map['k']", "\"v\""},
      {"self.map.x__dash__y", "1"},
      {"self.__if__", "7"},
      {"'k' in self.map && 2 in self.list && !(5 in [1, 2])", "true"},
      {"has(self.n) && !has(self.nothing)", "true"},
      {"size(self.list) == 3 && self.s.size() == 5", "true"},
      {"self.list.all(x, x > 0)", "true"},
      {"self.empty.all(x, false)", "true"},
      {"self.list.exists(x, x == 2)", "true"},
      {"self.list.exists_one(x, x > 2)", "true"},
      {"self.ports.filter(p, p.port > 100).map(p, p.name)", "[\"tls\"]"},
      {"self.list.map(x, x > 1, x * 10)", "[20,30]"},
      {"self.map.all(key, key != 'z')", "true"},
      {"self.ports.all(p, self.ports.exists_one(q, q.name == p.name))", "true"},
      {"self.s.matches('^[A-Z]') && self.s.startsWith('He') && self.s.endsWith('lo')", "true"},
      {"self.s.lowerAscii().replace('l', 'L')", "\"heLLo\""},
      {"'a,b'.split(',') == self.names", "true"},
      {"self.names.join('-')", "\"a-b\""},
      {"self.s.substring(1, 3)", "\"el\""},
      {"self.list.isSorted() && self.list.sum() == 6 && self.list.max() == 3", "true"},
      {"duration(self.ttl) > duration('1m')", "true"},
      {"timestamp('2026-01-02T00:00:00Z') - timestamp('2026-01-01T00:00:00Z') == duration('24h')",
       "true"},
      {"int('12') + int(2.9)", "14"},
      {"{'a': 1}.a", "1"},
      {"self.?nothing.?deeper.orValue(5)", "5"},
      {"self.?map.k.orValue('none')", "\"v\""},
      {"self.list[?9].hasValue() || self.list[?0].value() == 1", "true"},
      {"self.?nothing.or(self.?n).value()", "3"},
      {"self.?n.optMap(x, x * 2).orValue(0)", "6"},
      {"[1, ?self.?nothing, ?self.?n]", "[1,3]"},
      {"{'a': 1, ?'b': self.?nothing, ?'c': optional.of(2)}", "{\"a\":1,\"c\":2}"},
      {"optional.ofNonZeroValue('').hasValue() || optional.none().hasValue()", "false"},
      {"Object{spec: Object.spec{replicas: self.n, ?paused: self.?nothing}}",
       "{\"spec\":{\"replicas\":3}}"},
      {"[JSONPatch{op: 'add', path: '/a/' + jsonpatch.escapeKey('b/c~'), value: 1}]",
       "[{\"op\":\"add\",\"path\":\"/a/b~1c~0\",\"value\":1}]"},
      {"quantity('1Gi').isGreaterThan(quantity('1000M')) && !isQuantity('1 apple')", "true"},
      {"quantity('0.5') == quantity('500m') && quantity('1').add(2).compareTo(quantity('3')) == 0",
       "true"},
      {"quantity('2k').asInteger() + quantity('5').sub(quantity('6')).sign()", "1999"},
      {"quantity('1500m').isInteger() ? 0.0 : quantity('1500m').asApproximateFloat()", "1.5"},
      {"sets.contains(self.list, [3, 1]) && !sets.intersects(self.list, [9])", "true"},
      {"sets.equivalent([1, 1, 2], [2, 1])", "true"},
      {"'%s has %d of %.2f%%: %s'.format([self.s, self.n, self.f, self.list])",
       "\"Hello has 3 of 1.50%: [1, 2, 3]\""},
      {"'a1b22'.find('[0-9]+') + '-' + 'a1b22'.findAll('[0-9]+').join('+')", "\"1-1+22\""},
      {"self.nothing == 1 || true", "true"},
      {"false && self.nothing", "false"},
  };
  for (const auto& test : cases) EXPECT_EQ(Value(test.text), test.value) << test.text;
}

TEST(CelExpression, SaysWhatIsWrong) {
  const struct {
    const char* text;
    const char* error;
  } cases[] = {
      {"self.nothing", "no such key: nothing"},
      {"self.list[9]", "index out of bounds: 9"},
      {"self.s + 1", "no such overload"},
      {"1 / 0", "division by zero"},
      {"9223372036854775807 + 1", "return error for overflow"},
      {"self.n +", "syntax error: unexpected end of input"},
      {"self.n )", "syntax error: unexpected ')'"},
      {"'open", "syntax error: unterminated string"},
      {"ip('1.2.3.4')", "ip is not supported"},
      {"other.n == 1", "undeclared reference to 'other'"},
      {"optional.none().value()", "optional.none() dereference"},
      {"quantity('x')",
       "quantities must match the regular expression "
       "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"},
  };
  for (const auto& test : cases) EXPECT_EQ(Value(test.text), test.error) << test.text;
}

TEST(CelExpression, SeesWhatWasThereBefore) {
  const Json old = {{"n", 2}};
  EXPECT_EQ(Value("self.n > oldSelf.n", &old), "true");
  EXPECT_TRUE((*CelExpression::Parse("self == oldSelf"))->uses_old_self());
  EXPECT_FALSE((*CelExpression::Parse("self.oldSelf == 1"))->uses_old_self());
}

TEST(CelExpression, EvaluatesWhatHasANameWhenItIsAskedFor) {
  const std::vector<std::string> known = {"self", "variables"};
  const CelExpression::Named named = {
      {"limit", *CelExpression::Parse("quantity('1Gi')", known)},
      {"twice", *CelExpression::Parse("variables.limit.add(variables.limit)", known)},
      {"broken", *CelExpression::Parse("self.nothing", known)},
      {"itself", *CelExpression::Parse("variables.itself", known)}};
  const auto value = [&](const char* text) {
    int64_t budget = 1000;
    const absl::StatusOr<Json> made =
        (*CelExpression::Parse(text, known))->EvaluateWith({{"self", &Self()}}, budget, &named);
    return made.ok() ? made->dump() : std::string(made.status().message());
  };
  EXPECT_EQ(value("variables.twice == quantity('2Gi') && !has(variables.none)"), "true");
  EXPECT_EQ(value("true || variables.broken"), "true");
  EXPECT_EQ(value("variables.broken"), "no such key: nothing");
  EXPECT_EQ(value("variables.itself"), "variables refer to each other");
}

TEST(CelExpression, HasLimits) {
  EXPECT_THAT(Value("[1,2,3,4,5,6,7,8,9].all(a, [1,2,3,4,5,6,7,8,9].all(b, "
                    "[1,2,3,4,5,6,7,8,9].all(c, [1,2,3,4,5,6,7,8,9].all(d, a+b+c+d > 0))))"),
              ::testing::HasSubstr("cost budget"));
  EXPECT_EQ(Value((std::string(200, '(') + "1" + std::string(200, ')')).c_str()),
            "nested too deeply");
  EXPECT_EQ(Value((std::string(200, '!') + "true").c_str()), "nested too deeply");
  EXPECT_EQ(Value(std::string(kMaxCelText + 1, ' ').c_str()), "the expression is too long");
}

TEST(CelExpression, CannotBuildValuesWithoutBound) {
  for (const char* step :
       {"x + x", "[x, x]", "{'a': x, 'b': x}", "x.replace('a', x)", "x.findAll('a').join(x)",
        "'%s%s'.format([x, x])", "[[[[[[[[x]]]]]]]]"}) {
    std::string text = "['aaaaaaaa']";
    for (int i = 0; i < 30; ++i) text += std::string(".map(x, ") + step + ")";
    EXPECT_THAT(Value(text.c_str()), ::testing::HasSubstr("cost budget")) << step;
  }
}

TEST(CelExpression, RejectsArgumentsOfTheWrongType) {
  for (const char* text :
       {"int(quantity('1Gi'))", "uint(optional.of(1))", "int(optional.none())",
        "string(quantity('1'))", "quantity('10') < quantity('9')", "size(optional.of(1))",
        "1 in optional.of(1)", "optional.of(1).all(x, true)", "optional.of(1).max()",
        "duration('1s') * 2", "duration('1s') + 1e300", "'abc'.substring(1, 'x')", "['a'].join(1)",
        "isQuantity(1)", "{quantity('1'): 1}", "sets.contains(optional.of(1), [1])",
        "[1][?duration('0s')]"})
    EXPECT_EQ(Value(text), "no such overload") << text;
  for (const char* text :
       {"int(1e300)", "int(0.0 / 0.0)", "duration('2000000h') + duration('2000000h')"})
    EXPECT_THAT(Value(text), ::testing::HasSubstr("overflow")) << text;
  EXPECT_EQ(Value("self.?list[1].value()"), "2");
}

TEST(CelExpression, NoFunctionThrowsOnAnyCombinationOfTypes) {
  using enum CelValue::Type;
  std::vector<CelValue> values = {CelValue::Of("\xff"),
                                  CelValue::Of(INT64_MIN, kDuration),
                                  CelValue::Of(INT64_MAX, kTimestamp),
                                  CelValue::Of("1Gi", kQuantity),
                                  CelValue::Of(Json::array(), kOptional),
                                  CelValue::Of(Json::array({1}), kOptional)};
  for (const Json& each : Json::parse(R"([null,true,0,-1,1e300,"","%s%d",[],[1,"a",{}],{"a":1}])"))
    values.push_back(CelValue::Of(each));
  for (const std::span<const CelKnownFunction> library :
       {CelCoreFunctions(), CelQuantityFunctions(), CelOptionalFunctions(),
        CelMoreTextFunctions()}) {
    for (const CelKnownFunction& known : library) {
      std::vector<CelValue> arguments;
      const std::function<void()> extend = [&] {
        if (arguments.size() >= known.least) {
          EXPECT_NO_THROW(known.function(arguments).IgnoreError()) << known.name;
        }
        if (arguments.size() == known.most) return;
        for (const CelValue& value : values) {
          arguments.push_back(value);
          extend();
          arguments.pop_back();
        }
      };
      extend();
    }
  }
}

}  // namespace
}  // namespace pintle::server::kube
