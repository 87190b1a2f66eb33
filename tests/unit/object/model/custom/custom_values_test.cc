// Schemas of custom resources and the values under them: tables of texts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "object/model/custom/json_path.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/model/kinds/structural/schema_validation.h"
#include "object/model/kinds/structural/values.h"

namespace pintle::model {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

Json Parsed(const char* text) { return Json::parse(text); }

std::vector<std::string> ErrorTexts(const FieldErrors& errors) {
  std::vector<std::string> texts;
  for (const FieldError& error : errors) texts.push_back(error.field + ": " + error.message);
  return texts;
}

std::vector<std::string> SchemaErrors(const char* schema, const char* value) {
  FieldErrors errors;
  const CustomShape shape(Parsed(schema));
  Json object = Parsed(value);
  PruneCustomObject(shape.schema(), object);
  ValidateCustomObject(shape, object, nullptr, false, errors);
  return ErrorTexts(errors);
}

std::vector<std::string> StructureOf(const char* schema) {
  FieldErrors errors;
  cel::CompileBudget budget;
  ValidateStructuralSchema(Parsed(schema), false, "s", budget, errors);
  return ErrorTexts(errors);
}

TEST(CustomValues, PatternsOfAllVersionsShareOneBudget) {
  FieldErrors errors;
  cel::CompileBudget budget{.regex_instructions = 1};
  ValidateStructuralSchema({{"type", "object"}, {"pattern", "a+"}}, false, "s", budget, errors);
  EXPECT_THAT(ErrorTexts(errors), ElementsAre(::testing::HasSubstr("too large")));
}

TEST(CustomValues, AreRefusedInKubernetesWords) {
  const struct {
    const char* schema;
    const char* value;
    const char* complaint;
  } cases[] = {
      {R"({"type":"integer"})", R"("x")",
       R"(a: Invalid value: "string": a in body must be of type integer: "string")"},
      {R"({"type":"integer","minimum":1})", "0",
       "a: Invalid value: 0: a in body should be greater than or equal to 1"},
      {R"({"type":"integer","maximum":10})", "11",
       "a: Invalid value: 11: a in body should be less than or equal to 10"},
      {R"({"type":"number","maximum":1,"exclusiveMaximum":true})", "1.0",
       "a: Invalid value: 1: a in body should be less than 1"},
      {R"({"type":"integer","multipleOf":5})", "7",
       "a: Invalid value: 7: a in body should be a multiple of 5"},
      {R"({"type":"string","pattern":"^[a-z]+$"})", R"("A1")",
       R"(a: Invalid value: "A1": a in body should match '^[a-z]+$')"},
      {R"({"type":"string","enum":["on","off"]})", R"("up")",
       R"(a: Unsupported value: "up": supported values: "on", "off")"},
      {R"({"type":"string","minLength":3})", R"("äö")",
       R"(a: Invalid value: "äö": a in body should be at least 3 chars long)"},
      {R"({"type":"string","maxLength":2})", R"("abc")",
       "a: Too long: may not be more than 2 bytes"},
      {R"({"type":"string","format":"date-time"})", R"("soon")",
       R"(a: Invalid value: "soon": a in body must be of type date-time: "soon")"},
      {R"({"type":"array","items":{"type":"string"},"maxItems":1})", R"(["x","y"])",
       "a: Too many: 2: must have at most 1 item"},
      {R"({"type":"array","items":{"type":"string"},"minItems":1})", "[]",
       "a: Invalid value: 0: a in body should have at least 1 items"},
      {R"({"type":"array","items":{"type":"string"}})", R"(["x",1])",
       R"(a[1]: Invalid value: "integer": a[1] in body must be of type string: "integer")"},
      {R"({"type":"array","items":{"type":"string"},"x-kubernetes-list-type":"set"})",
       R"(["x","y","x"])", R"(a[2]: Duplicate value: "x")"},
      {R"({"type":"object","x-kubernetes-embedded-resource":true})", R"({"apiVersion":"v1"})",
       "a.kind: Required value"},
      {R"({"type":"object","required":["b"]})", "{}", "a.b: Required value"},
      {R"({"x-kubernetes-int-or-string":true})", "true",
       R"(a: Invalid value: "boolean": a in body must be of type integer,string: "boolean")"},
      {R"({"type":"object","additionalProperties":true,"oneOf":[{"required":["b"]},{"required":["c"]}]})",
       R"({"b":1,"c":1})",
       R"(<nil>: Invalid value: "": "a" must validate one and only one schema (oneOf). Found 2 valid alternatives)"},
      {R"({"type":"string","not":{"enum":["x"]}})", R"("x")",
       R"(<nil>: Invalid value: "": "a" must not validate the schema (not))"},
  };
  for (const auto& test : cases) {
    const std::string schema =
        std::string(R"({"type":"object","properties":{"a":)") + test.schema + "}}";
    const std::string value = std::string(R"({"a":)") + test.value + "}";
    EXPECT_THAT(SchemaErrors(schema.c_str(), value.c_str()), ElementsAre(test.complaint))
        << test.schema;
  }
}

TEST(CustomValues, ErrorsComeInUpstreamsOrder) {
  using ::testing::HasSubstr;
  EXPECT_THAT(
      SchemaErrors(R"({"type":"object","properties":{"a":{"type":"string","minLength":3,
    "pattern":"^a","enum":["abc"],"allOf":[{"pattern":"^b"},{"pattern":"c$"}]}}})",
                   R"({"a":"x"})"),
      ElementsAre(HasSubstr("'^b'"), HasSubstr("'c$'"), HasSubstr("(allOf). None validated"),
                  HasSubstr("3 chars"), HasSubstr("Unsupported")));
  EXPECT_THAT(SchemaErrors(R"({"type":"object","required":["b"],"properties":{"a":{"type":"array",
    "maxItems":0,"items":{"type":"integer","maximum":1,"multipleOf":2}}}})",
                           R"({"a":[5]})"),
              ElementsAre(HasSubstr("multiple of"), HasSubstr("less than"), HasSubstr("Too many"),
                          HasSubstr("Required")));
}

TEST(CustomValues, ThatFitAreTaken) {
  const char* schema =
      R"({"type":"object","properties":{"n":{"type":"number"},"i":{"type":"integer"},
      "s":{"type":"string","nullable":true},"m":{"type":"object","additionalProperties":{"type":"string"}},
      "p":{"x-kubernetes-int-or-string":true,"anyOf":[{"type":"integer"},{"type":"string"}]}}})";
  EXPECT_THAT(SchemaErrors(schema, R"({"n":3,"i":4.0,"s":null,"m":{"k":"v"},"p":"50%"})"),
              IsEmpty());
}

TEST(CustomValues, UnknownFieldsAreCutAndTold) {
  const CustomShape shape(
      Parsed(R"({"type":"object","properties":{"spec":{"type":"object","properties":{
        "list":{"type":"array","items":{"type":"object","properties":{"a":{"type":"integer"}}}},
        "free":{"type":"object","x-kubernetes-preserve-unknown-fields":true,
                "properties":{"known":{"type":"object"}}},
        "map":{"type":"object","additionalProperties":{"type":"object"}},
        "pod":{"type":"object","x-kubernetes-embedded-resource":true,"properties":{"spec":{"type":"object"}}}}}}})"));
  Json object = Parsed(R"({"kind":"K","metadata":{"name":"n"},"other":1,
    "spec":{"list":[{"a":1,"b":2}],"free":{"x":{"y":1},"known":{"z":1}},"map":{"k":{"gone":1}},
            "pod":{"kind":"Pod","metadata":{"labels":{}},"status":{}}}})");
  const std::vector<std::string> unknown = PruneCustomObject(shape.schema(), object).unknown;
  EXPECT_THAT(unknown, ElementsAre("other", "spec.free.known.z", "spec.list[0].b",
                                   "spec.map.k.gone", "spec.pod.status"));
  EXPECT_EQ(object, Parsed(R"({"kind":"K","metadata":{"name":"n"},
    "spec":{"list":[{"a":1}],"free":{"x":{"y":1},"known":{}},"map":{"k":{}},
            "pod":{"kind":"Pod","metadata":{}}}})"));
}

TEST(CustomValues, GetDefaultsWhereNothingIs) {
  const CustomShape shape(
      Parsed(R"({"type":"object","properties":{"spec":{"type":"object","default":{},"properties":{
        "replicas":{"type":"integer","default":1},"kept":{"type":"string","nullable":true,"default":"x"},
        "gone":{"type":"string"},"list":{"type":"array","items":{"type":"object","properties":{
          "protocol":{"type":"string","default":"TCP"}}}}}}}})"));
  Json nothing = Json::object();
  DefaultCustomValue(shape.schema(), nothing);
  EXPECT_EQ(nothing, Parsed(R"({"spec":{"replicas":1,"kept":"x"}})"));
  Json some = Parsed(
      R"({"spec":{"replicas":null,"kept":null,"gone":null,"list":[{},{"protocol":"UDP"}]}})");
  PruneCustomObject(shape.schema(), some);
  DefaultCustomValue(shape.schema(), some);
  const Json filled = some;
  EXPECT_EQ(some, Parsed(R"({"spec":{"replicas":1,"kept":null,
    "list":[{"protocol":"TCP"},{"protocol":"UDP"}]}})"));
  DefaultCustomValue(shape.schema(), some);
  EXPECT_EQ(some, filled);
}

TEST(StructuralSchemas, AreRefusedWhenTheyAreNone) {
  EXPECT_THAT(StructureOf(R"({"properties":{"a":{}}})"),
              ElementsAre("s.type: Required value: must not be empty at the root",
                          "s.properties[a].type: Required value: must not be empty for specified "
                          "object fields"));
  EXPECT_THAT(StructureOf(R"({"type":"object","properties":{"a":{"type":"array"}}})"),
              ElementsAre("s.properties[a].items: Required value: must be specified"));
  EXPECT_THAT(StructureOf(R"({"type":"object","anyOf":[{"properties":{"b":{"minimum":1}}}]})"),
              ElementsAre("s.properties[b]: Required value: because it is defined in "
                          "s.anyOf[0].properties[b]"));
  EXPECT_THAT(
      StructureOf(
          R"({"type":"object","properties":{"l":{"type":"array","x-kubernetes-list-type":"map",
        "x-kubernetes-list-map-keys":["k"],"items":{"type":"object","properties":{"k":{"type":"string"}}}}}})"),
      ElementsAre(
          "s.properties[l].items.properties[k].default: Required value: this property is in "
          "x-kubernetes-list-map-keys, so it must have a default or be a required property"));
  EXPECT_THAT(
      StructureOf(R"({"type":"object","properties":{"a":{"type":"string","pattern":"("}}})"),
      ElementsAre(::testing::StartsWith(
          "s.properties[a].pattern: Invalid value: \"(\": must be a valid regular "
          "expression, but isn't: ")));
}

TEST(StructuralSchemas, MayNameAnIntOrStringTwice) {
  EXPECT_THAT(StructureOf(R"({"type":"object","properties":{"p":{"x-kubernetes-int-or-string":true,
    "anyOf":[{"type":"integer"},{"type":"string"}]}}})"),
              IsEmpty());
}

TEST(JsonPaths, LeadToValues) {
  const Json object = Parsed(R"({"spec":{"n":3,"ports":[{"port":80},{"port":443}],"a.b":"dot"},
    "status":{"conditions":[{"type":"Ready","status":"True"},{"type":"Other","status":"False"}]}})");
  const struct {
    const char* path;
    const char* found;
  } cases[] = {{".spec.n", "[3]"},
               {".spec.n ", "[3]"},
               {".spec.n}/{.spec.ports", "[3]"},
               {".spec.n/.spec.n", "[]"},
               {".spec.my name", "[]"},
               {"$.spec.n", "[3]"},
               {".spec.ports[*].port", "[80,443]"},
               {".spec.ports[1].port", "[443]"},
               {".spec.ports[-1].port", "[443]"},
               {R"(.spec.a\.b)", R"(["dot"])"},
               {".spec['a.b']", "[]"},
               {".spec.ports.[1,0].port", "[]"},
               {".spec.ports[1,0].port", "[443,80]"},
               {".spec.ports[0:3].port", "[]"},
               {".spec.ports[::2].port", "[80]"},
               {".spec.ports[?(443==@.port)].port", "[443]"},
               {".spec.ports[?(@.port!='80')].port", "[]"},
               {".spec.ports[?(@.port==word)].port", "[]"},
               {R"(.status.conditions[?(@.type=="Ready")].status)", R"(["True"])"},
               {R"(.status.conditions[?(@.type != 'Ready')].status)", R"(["False"])"},
               {".spec.ports[?(@.port==80)].port", "[80]"},
               {".spec.ports[?(@.port>80)].port", "[443]"},
               {".spec.ports[?(@.port<=80)].port", "[80]"},
               {".spec.ports[?(@.port)].port", "[80,443]"},
               {R"(.spec.ports[?(@.name!="a")])", "[]"},
               {".spec.ports[0:2].port", "[80,443]"},
               {".spec.ports[-1:].port", "[443]"},
               {".spec.ports[].port", "[80]"},
               {".spec..port", "[80,443]"},
               {R"(.spec['a\.b'])", R"(["dot"])"},
               {".nothing.there", "[]"}};
  for (const auto& test : cases) {
    const std::optional<JsonPath> path = JsonPath::Parse(test.path);
    ASSERT_TRUE(path.has_value()) << test.path;
    Json found = Json::array();
    for (const Json* each : path->Find(object)) found.push_back(*each);
    EXPECT_EQ(found, Parsed(test.found)) << test.path;
  }
  for (const char* wrong : {".a,.b", ".a[", ".a[?(@.b)", ".a[1:x]", ".a[b]", ".a....b", ".a{"})
    EXPECT_FALSE(JsonPath::Parse(wrong).has_value()) << wrong;
}

TEST(JsonPaths, AreLimitedInLengthAndWork) {
  std::string path = ".a", doubling = ".a";
  for (int i = 0; i < 300; ++i) path += ".a";
  EXPECT_FALSE(JsonPath::Parse(path).has_value());
  for (int i = 0; i < 40; ++i) doubling += "['*','*']";
  Json nested = 1;
  for (int i = 0; i < 41; ++i) nested = {{"a", nested}};
  EXPECT_TRUE(JsonPath::Parse(doubling).value().Find(nested).empty());
}

}  // namespace
}  // namespace pintle::model
