// The nodes and errors of the YAML reader. tests/unit/server/kube/request/yaml_test.cc has the
// values.
#include "object/yaml.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "object/yaml_text.h"

namespace pintle {
namespace {

TEST(YamlText, IsReadBackAsTheSameString) {
  for (const std::string text :
       {"",     "1",    "010",  "1e3",  "no",           "Null",       "~",
        "José", "it's", "a: b", "a #b", "[::1]:6443",   "*",          "- a",
        " a ",  "a\nb", "\"\\", "\x7F", "\xE2\x80\xA8", "2027-01-01", "<<"}) {
    const YamlStream stream = ReadYaml("name: " + YamlText(text) + "\n").value();
    const YamlNode name = stream.FirstDocument()["name"];
    EXPECT_EQ(name.kind, YamlNode::Kind::kString) << text;
    EXPECT_EQ(name.text(), text);
  }
  EXPECT_EQ(YamlText("https://10.0.0.1:6443"), "https://10.0.0.1:6443");
}

TEST(YamlReader, NodesKeepTheirLineAndText) {
  const YamlStream stream = ReadYaml("# a\nname: 010\nlist:\n- 'yes'\n- yes\n- ~\n").value();
  const YamlNode root = stream.FirstDocument();
  EXPECT_EQ(root["name"].text(), "010");
  EXPECT_EQ(std::get<int64_t>(root["name"].scalar()), 8);
  EXPECT_EQ(root.Find("list")->line, 3);
  const std::span<const YamlNode> items = root["list"].items();
  ASSERT_EQ(items.size(), 3U);
  EXPECT_EQ(items[0].kind, YamlNode::Kind::kString);
  EXPECT_EQ(items[1].kind, YamlNode::Kind::kBool);
  EXPECT_EQ(items[1].line, 5);
  EXPECT_TRUE(items[2].is_null());
  EXPECT_TRUE(root["absent"]["inside"].is_null());
}

TEST(YamlReader, OnlyAMergedKeyMayBeSetAgain) {
  const YamlStream stream =
      ReadYaml("a: &a {k: 1, m: 1}\nb: {<<: *a, k: 2}\nc: {k: 3, <<: *a}\n").value();
  const YamlNode root = stream.FirstDocument();
  EXPECT_EQ(root["b"].entries().size(), 2U);
  EXPECT_EQ(root["b"]["k"].text(), "2");
  EXPECT_TRUE(root["b"].Find("m")->is_merged);
  EXPECT_EQ(root["c"]["k"].text(), "1");
  EXPECT_THAT(stream.repeated_keys, ::testing::ElementsAre("line 1: key \"k\" already set in map"));
}

TEST(YamlReader, EveryErrorBeginsWithItsLine) {
  const std::pair<const char*, const char*> kCases[] = {
      {"a: b: c", "line 1: mapping values"},
      {"a: 1\nb: \"x\nc: 2\nd: 3\n", "line 2: while scanning a quoted scalar"},
      {"a: 1\nb\nc: 2\n", "line 2: while scanning a simple key"},
      {"a:\n  b: 1\n c: 2\n", "line 3: did not find expected key"},
      {"a:\n\tb: 1\n", "line 2: found character that cannot start any token"},
      {"a: 1\nb: *x\n", "line 2: unknown anchor"},
      {"a: 1\n<<: 2\n", "line 2: map merge requires"},
      {"a: 1\n# caf\xE9 au lait\n", "line 2: invalid trailing UTF-8"},
      {"a: 1\n---\nb: ]\n", "line 3: did not find expected node content"}};
  for (const auto& [text, error] : kCases)
    EXPECT_THAT(std::string(ReadYaml(text).status().message()), ::testing::StartsWith(error));
}

TEST(YamlReader, NestedMergesCountTowardsTheLimit) {
  std::string keys;
  for (int i = 0; i < 100; ++i) keys += "k" + std::to_string(i) + ": 1,";
  std::string text = "{" + keys + "}";
  EXPECT_TRUE(ReadYaml("{<<: " + text + "}", {.max_bytes = 2000}).ok());
  for (int i = 0; i < 10; ++i) text = "{<<: " + text + "}";
  EXPECT_TRUE(absl::IsResourceExhausted(ReadYaml(text, {.max_bytes = 2000}).status()));
}

}  // namespace
}  // namespace pintle
