// YAML bodies and answers: what goyaml.v2 reads is read the same way, and what is written reads
// back as it was.
#include <random>

#include "object/model/codec/yaml_writer.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

std::string Read(std::string_view text) {
  StrictProblems problems;
  Result<Json> json = ParseYaml(text, &problems);
  return json.ok() ? json->dump() : std::to_string(json.error().code) + " " + json.error().message;
}

TEST(Yaml, ReadsScalarsAsKubectlDoes) {
  const struct {
    const char* text;
    const char* json;
  } kCases[] = {
      {"yes", "true"},
      {"Off", "false"},
      {"y", "true"},
      {"~", "null"},
      {"", "null"},
      {"'yes'", "\"yes\""},
      {"012", "10"},
      {"0o14", "12"},
      {"0x1F", "31"},
      {"0b11", "3"},
      {"1_000", "1000"},
      {"08", "8"},
      {"-0x10", "-16"},
      {"+5", "5"},
      {"1e3", "1000"},
      {"80.0", "80"},
      {"1.5", "1.5"},
      {".5", "0.5"},
      {"1.2.3", "\"1.2.3\""},
      {"0.0.0.0", "\"0.0.0.0\""},
      {"12:30", "\"12:30\""},
      {"2024-01-02", "\"2024-01-02\""},
      {"1Gi", "\"1Gi\""},
      {"-", "[null]"},
      {"!!str 012", "\"012\""},
      {"!!int '7'", "7"},
      {"!!float 3", "3"},
      {"!!binary aGk=", "\"hi\""},
      {"!mine yes", "\"yes\""},
      {"yEs", "\"yEs\""},
      {"9223372036854775807", "9223372036854775807"},
      {"18446744073709551615", "18446744073709551615"},
      {"|\n a\n b\n", "\"a\\nb\\n\""},
      {">-\n a\n b\n", "\"a b\""},
      {"{yes: 1, 012: 2, 1.5: 3}", R"({"1.5":3,"10":2,"true":1})"},
  };
  for (const auto& test : kCases) EXPECT_EQ(Read(test.text), test.json) << test.text;
}

TEST(Yaml, FollowsAliasesAndMerges) {
  EXPECT_EQ(Read("a: &x {k: 1}\nb: *x\nc: [*x, *x]\n"),
            R"({"a":{"k":1},"b":{"k":1},"c":[{"k":1},{"k":1}]})");
  EXPECT_EQ(Read("base: &b {image: i, tag: 1}\nweb:\n  <<: *b\n  tag: 2\n"),
            R"({"base":{"image":"i","tag":1},"web":{"image":"i","tag":2}})");
  EXPECT_EQ(Read("- &a {k: a, x: 1}\n- &b {k: b, z: 2}\n- <<: [*a, *b]\n"),
            R"([{"k":"a","x":1},{"k":"b","z":2},{"k":"a","x":1,"z":2}])");
  EXPECT_EQ(Read("'<<': 1\n"), R"({"<<":1})");
  EXPECT_THAT(Read("a: &x [*x]\n"), HasSubstr("anchor 'x' value contains itself"));
  EXPECT_THAT(Read("a: *nobody\n"), HasSubstr("anchor"));
  EXPECT_THAT(Read("a: {<<: 5}\n"),
              HasSubstr("map merge requires map or sequence of maps as the value"));
}

TEST(Yaml, CountsWhatAliasesCopy) {
  std::string text = "a: &a [\"" + std::string(1000, 'x') + "\"]\nb: &b [";
  for (int i = 0; i < 100; ++i) text += "*a,";
  const std::string fine = text + "]\n";
  EXPECT_EQ(Read(fine).substr(0, 6), R"({"a":[)");
  text += "]\nc: [";
  for (int i = 0; i < 100; ++i) text += "*b,";
  EXPECT_EQ(Read(text + "]\n"), "413 Request entity too large: limit is 3145728");
}

TEST(Yaml, BoundsDepth) {
  EXPECT_THAT(Read(std::string(5000, '[')), HasSubstr("exceeded max depth"));
  EXPECT_THAT(Read(std::string(2'000'000, '[')), HasSubstr("exceeded max depth"));
  std::string nested = "a0: &a0 [1]\n";
  for (int i = 1; i < 150; ++i) {
    nested += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [*a" +
              std::to_string(i - 1) + "]\n";
  }
  EXPECT_THAT(Read(nested), HasSubstr("exceeded max depth"));
  // Brackets within a text are text: colours of a terminal.
  std::string colours = "script: |\n";
  for (int i = 0; i < 500; ++i) colours += "  echo '[31m red'\n";
  EXPECT_THAT(Read(colours), HasSubstr("red"));
}

TEST(Yaml, TellsOfRepeatedKeys) {
  StrictProblems problems;
  Result<Json> json = ParseYaml("a: 1\nb:\n  c: 1\n  c: 2\na: 3\n", &problems);
  ASSERT_TRUE(json.ok());
  EXPECT_EQ(*json, Json::parse(R"({"a":3,"b":{"c":2}})"));
  EXPECT_EQ(problems.yaml, (std::vector<std::string>{"line 4: key \"c\" already set in map",
                                                     "line 5: key \"a\" already set in map"}));
}

TEST(Yaml, TakesOneDocument) {
  EXPECT_EQ(Read("---\na: 1\n---\n"), R"({"a":1})");
  EXPECT_EQ(Read("---\n# nothing\n---\na: 1\n...\n"), R"({"a":1})");
  EXPECT_THAT(Read("a: 1\n---\nb: 2\n"), HasSubstr("multiple YAML documents are not supported"));
}

TEST(Yaml, ReadsEncodingsOrSaysWhich) {
  EXPECT_EQ(Read("\xEF\xBB\xBF"
                 "a: \xC3\xA9\n"),
            "{\"a\":\"\xC3\xA9\"}");
  EXPECT_EQ(Read(std::string("\xFF\xFE"
                             "a\0:\0 \0\xE9\0",
                             10)),
            "{\"a\":\"\xC3\xA9\"}");
  EXPECT_EQ(Read(std::string("\xFE\xFF\0a\0:\0 \xD8\x3D\xDE\x00", 12)),
            "{\"a\":\"\xF0\x9F\x98\x80\"}");
  EXPECT_THAT(Read(std::string("\xFF\xFE\0\0a\0\0\0", 8)), HasSubstr("control characters"));
  EXPECT_THAT(Read("a: 1\nb: \xE9\n"), HasSubstr("line 2: incomplete UTF-8"));
  EXPECT_THAT(Read("a: \x01\n"), HasSubstr("control characters are not allowed"));
  EXPECT_THAT(Read(std::string("\xFF\xFE"
                               "a",
                               3)),
              HasSubstr("incomplete UTF-16 character"));
}

TEST(Yaml, RefusesWhatJsonHasNot) {
  EXPECT_THAT(Read("a: .nan\n"), HasSubstr("unsupported value"));
  EXPECT_THAT(Read("{[1]: 2}\n"), HasSubstr("invalid map key"));
  EXPECT_THAT(Read("~: 2\n"), HasSubstr("invalid map key"));
  EXPECT_THAT(Read("!!int abc\n"), HasSubstr("cannot decode"));
  EXPECT_THAT(Read("a: b: c\n"), HasSubstr("yaml: mapping values are not allowed in this context"));
  for (const char* stray : {"]", "a: 1\n]\n", "}", ","})
    EXPECT_THAT(Read(stray), HasSubstr("did not find expected")) << stray;
}

TEST(Yaml, KeepsLineBreaksAndClosesQuotes) {
  EXPECT_EQ(Read("file: 'text\n\n\n  '\n"), R"({"file":"text\n\n"})");
  EXPECT_EQ(Read("file: \"a\\\n  \\ b\\N\"\n"), "{\"file\":\"a b\xC2\x85\"}");
  EXPECT_EQ(Read("a: 1\rb: 2\r"), R"({"a":1,"b":2})");
  EXPECT_EQ(Read("a: 1\nfile: 'text\nmore: x\n"),
            "400 error converting YAML to JSON: yaml: line 4: found unexpected end of stream");
}

TEST(JsonText, ReplacesInvalidCharactersAsGoDoes) {
  const std::string bad = "\xEF\xBF\xBD";
  const std::pair<std::string, std::string> kCases[] = {
      {R"(cut \ud83d)", "cut " + bad},
      {R"(\ude00\ud83d\ude00\ud83dx)", bad + "\xF0\x9F\x98\x80" + bad + "x"},
      {R"(\\ud83d\uD83D\u0041)", R"(\ud83d)" + bad + "A"},
      {"\xC3\xA9\xE2\x82", "\xC3\xA9" + bad + bad},
      {"\xED\xA0\x80\xFF\xC0\x80", bad + bad + bad + bad + bad + bad}};
  for (const auto& [sent, read] : kCases) {
    const std::string text = "[\"" + sent + "\"]";
    EXPECT_EQ(ParseJsonBody(text, nullptr).value_or(nullptr), Json::array({read})) << sent;
    EXPECT_EQ(ParseBoundedJson(text), Json::array({read})) << sent;
  }
  EXPECT_FALSE(ParseJsonBody("[\xFF]", nullptr).ok());
}

// Pieces that mean something, in any order: an answer or a refusal, and what is read can be
// written.
TEST(Yaml, StandsAnything) {
  constexpr std::string_view kPieces[] = {
      "a",   ": ", "\n",    "  ",  "- ",     "[",         "]",    "{",  "}",       ",",
      "&x ", "*x", "&y ",   "*y",  "<<",     "? ",        "|",    ">-", "'",       "\"",
      "\\N", "#",  "---\n", "...", "!!int ", "!!str ",    "~",    "0x", "12",      ".",
      "yes", "\t", "%",     "!",   "!<b>",   "!!binary ", "\r\n", "@",  "\xC3\xA9"};
  std::mt19937 random(7);
  int read = 0;
  for (int round = 0; round < 30'000; ++round) {
    std::string text;
    for (size_t i = random() % 24; i > 0; --i) text += kPieces[random() % std::size(kPieces)];
    Result<Json> json = ParseYaml(text, nullptr);
    if (!json.ok()) continue;
    ++read;
    Result<Json> back = ParseYaml(WriteYaml(*json), nullptr);
    ASSERT_TRUE(back.ok()) << text << "\n" << WriteYaml(*json);
    ASSERT_EQ(*back, *json) << text << "\n" << WriteYaml(*json);
  }
  EXPECT_GT(read, 1000);
}

TEST(Yaml, WritesWhatReadsBack) {
  Json value = Json::parse(R"({"a":{"b":[1,[2,[]],{"c":"d","e":{}}],"n":null},"z":[[{"x":1}]],
      "yes":"yes","012":"012","f":1.5,"big":18446744073709551615,"t":true})");
  for (const char* text : {"",
                           " ",
                           "~",
                           "1e3",
                           "a: b",
                           "a #b",
                           "#a",
                           "- a",
                           "-",
                           "line\n",
                           "line\n\n",
                           "two\nlines",
                           "\nfirst",
                           " led\nby",
                           "tab\there",
                           "bell\x07",
                           "\xC2\x85",
                           "\xE2\x80\xA8x",
                           "\xC3\xA9",
                           "end ",
                           "end:",
                           "'q'",
                           "\"q\"",
                           "2024-01-02",
                           "<<",
                           "*a",
                           "&a",
                           "!a",
                           "%a",
                           "@a",
                           "`a",
                           "[a",
                           "{a",
                           "a,b]",
                           "0x1F",
                           ".5",
                           "1_0",
                           "trail \nspace",
                           "cr\r\nlf",
                           "\x7F",
                           "null",
                           "x\n  indented\n",
                           "\xF0\x9F\x98\x80",
                           "?",
                           "? a",
                           "|",
                           ">"})
    value["texts"].push_back(text);
  const std::string yaml = WriteYaml(value);
  StrictProblems problems;
  Result<Json> back = ParseYaml(yaml, &problems);
  ASSERT_TRUE(back.ok()) << back.error().message << "\n" << yaml;
  EXPECT_EQ(*back, value) << yaml;
  EXPECT_EQ(WriteYaml(Json::parse(R"({"k":[{"a":1,"b":["x"]}]})")), "k:\n- a: 1\n  b:\n  - x\n");
}

constexpr char kYamlMap[] =
    "kind: ConfigMap\napiVersion: v1\nmetadata: {name: a}\ndata: {k: \"v\"}\n";
const HeaderList kSendsYaml = {{"content-type", "application/yaml"}};

TEST_F(FaceTest, ReadsYamlBodies) {
  auto made = Begin("POST", kMaps, kYamlMap, kSendsYaml);
  executor_.Run();
  EXPECT_EQ(made->status(), 201) << made->body();
  EXPECT_EQ(made->json()["data"]["k"], "v");
  const std::string repeated = std::string(kYamlMap) + "kind: ConfigMap\nspec: 1\n";
  auto warned = Begin("POST", std::string(kMaps) + "?dryRun=All&fieldValidation=Warn",
                      "metadata: {name: b}\nmetadata: {name: b}\n", kSendsYaml);
  executor_.Run();
  EXPECT_EQ(warned->status(), 201) << warned->body();
  EXPECT_EQ(warned->headers().Get("warning"),
            R"(299 - "line 2: key \"metadata\" already set in map")");
  auto strict = Begin("POST", std::string(kMaps) + "?fieldValidation=Strict", repeated, kSendsYaml);
  executor_.Run();
  EXPECT_EQ(strict->status(), 400);
  EXPECT_THAT(strict->json()["message"].get<std::string>(),
              HasSubstr("strict decoding error: yaml: unmarshal errors:\n  line 5: key \"kind\" "
                        "already set in map, unknown field \"spec\""));
}

TEST_F(FaceTest, AnswersInYaml) {
  Must(201, "POST", kMaps, ConfigMap("a", {{"k", "yes"}}));
  const HeaderList wants = {{"accept", "application/yaml"}};
  for (const std::string& url : {std::string(kMaps) + "/a", std::string(kMaps)}) {
    const Json json = Must(200, "GET", url);
    auto answer = Do("GET", url, nullptr, wants);
    EXPECT_EQ(answer->headers().Get("content-type"), "application/yaml");
    EXPECT_EQ(*ParseYaml(answer->body(), nullptr), json) << answer->body();
    EXPECT_NE(answer->body()[0], '{');
  }
  const Json groups = Must(200, "GET", "/apis");
  EXPECT_EQ(*ParseYaml(Do("GET", "/apis", nullptr, wants)->body(), nullptr), groups);
  EXPECT_THAT(Do("GET", "/nowhere", nullptr, wants)->body(), HasSubstr("reason: NotFound\n"));
  auto missing = Do("GET", std::string(kMaps) + "/none", nullptr, wants);
  EXPECT_EQ(missing->status(), 404);
  EXPECT_THAT(missing->body(), HasSubstr("reason: NotFound\n"));
  EXPECT_EQ(Do("GET", std::string(kMaps) + "?watch=true", nullptr, wants)->status(), 406);
}

TEST_F(FaceTest, SaysHowLargeABodyMayBe) {
  const net::LargeBodyAnswer answer = KubeFace::AnswerToLargeBody();
  EXPECT_EQ(answer.status, 413);
  EXPECT_EQ(answer.content_type, "application/json");
  const Json status = Json::parse(answer.text);
  EXPECT_EQ(status["kind"], "Status");
  EXPECT_EQ(status["code"], 413);
  EXPECT_EQ(status["reason"], "RequestEntityTooLarge");
  EXPECT_EQ(status["message"], "Request entity too large: limit is 3145728");
}

}  // namespace
}  // namespace pintle::server::kube::testing
