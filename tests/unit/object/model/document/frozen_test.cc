// A frozen document against a parsed one.
#include <gtest/gtest.h>

#include <thread>

#include "object/model/document/json_limits.h"
#include "object/model/document/json_share.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "tests/unit/object/model/document/random_json.h"

namespace pintle::model::testing {
namespace {

// Long enough that no document is too dense to be frozen.
Json Padded(Json value) {
  return {{"padding", std::string(4000, 'p')}, {"value", std::move(value)}};
}

Json Frozen(const Json& document) { return ParseFrozen(Dump(document), kMaxJsonDepth).value(); }

TEST(FrozenTest, BehavesAsTheParsedDocument) {
  RandomJson random(1);
  for (int round = 0; round < 3000; ++round) {
    Json parsed = Padded(random.Value(4));
    const Json before = parsed;
    Json frozen = Frozen(parsed);
    const Json copy = frozen;
    ASSERT_EQ(MeasureJson(frozen).depth, MeasureJson(parsed).depth);
    ASSERT_EQ(frozen["value"].size(), parsed["value"].size());
    RandomJson one(round), other(round);
    one.Change(parsed);
    other.Change(frozen);
    ASSERT_EQ(Dump(frozen), Dump(parsed));
    const bool is_same = parsed == before;
    ASSERT_EQ(frozen == copy, is_same) << Dump(parsed["value"]);
    ASSERT_EQ(Frozen(before) == parsed, is_same);
    ASSERT_EQ(parsed == Frozen(before), is_same);
    ASSERT_EQ(Frozen(before)["value"] < Frozen(Padded(parsed["value"]))["value"],
              before["value"] < parsed["value"]);
    ASSERT_EQ(copy.dump(), before.dump());
  }
}

TEST(FrozenTest, ASharingCopyHasTheTextOfAPlainOne) {
  RandomJson random(3);
  for (int round = 0; round < 5000; ++round) {
    const Json before = Padded(random.Value(4));
    Json after = before;
    for (size_t changes = random.Below(3); changes > 0; --changes) random.Change(after);
    const Json stored = Frozen(before);
    ASSERT_EQ(Dump(CopySharing(after, stored)), Dump(after)) << Dump(before["value"]);
    ASSERT_EQ(Dump(CopySharing(Frozen(Padded(after)), Frozen(Padded(before)))),
              Dump(Padded(after)));
    ASSERT_EQ(Dump(stored), Dump(before));
  }
}

TEST(FrozenTest, ASharingCopyReusesWhatIsUnchanged) {
  const Json stored =
      Frozen(Padded(Json::parse(R"({"list":[{"a":"x"},{"a":1},{"a":[]}],"map":{"a":"\n"}})")));
  const Json copy = CopySharing(
      Padded(Json::parse(R"({"list":[{"a":"x"},{"a":1.0},{"a":{}},{}],"map":{"a":"\n"}})")),
      stored);
  const Json &before = stored["value"], &after = copy["value"];
  EXPECT_TRUE(IsSameFrozen(after["map"], before["map"]));
  EXPECT_TRUE(IsSameFrozen(after["list"][0], before["list"][0]));
  EXPECT_EQ(Dump(after["list"]), R"([{"a":"x"},{"a":1.0},{"a":{}},{}])");
}

TEST(FrozenTest, AcceptsOnlyWhatItWouldWrite) {
  RandomJson random(2);
  constexpr std::string_view kBytes = "\"\\{}[]:, 0-.eEtnu/\x01\xc3";
  int accepted = 0;
  for (int round = 0; round < 30000; ++round) {
    std::string text = "[" + Dump(random.Value(3)) + "]";
    const std::string inserted(random.Below(2), kBytes[random.Below(kBytes.size())]);
    text.replace(random.Below(text.size()), random.Below(2), inserted);
    const std::optional<Json> frozen = ParseFrozen(text, kMaxJsonDepth);
    if (!frozen || frozen->is_object()) continue;
    ++accepted;
    ASSERT_EQ(Json::parse(text, nullptr, false).dump(), text);
    ASSERT_EQ(frozen->dump(), text);
  }
  EXPECT_GT(accepted, 5000);
  EXPECT_TRUE(ParseFrozen("[[[1]]]", 3));
  EXPECT_FALSE(ParseFrozen("[[[1]]]", 2));
  EXPECT_FALSE(ParseFrozen(R"([{"a":1,"a":2}])", 3));
  EXPECT_EQ(Dump(*ParseFrozen(R"({"b":1,"a":2,"b":3})", 3)), R"({"a":2,"b":3})");
}

TEST(FrozenTest, OnlyWhatIsReadIsThawed) {
  const Json parsed = Json::parse(R"({"spec":{"node":"n","volumes":[{"name":"v"}]}})");
  const Json frozen = Frozen(parsed);
  EXPECT_EQ(Json(frozen), parsed);
  EXPECT_EQ(Dump(frozen), Dump(parsed));
  EXPECT_TRUE(FrozenOf(frozen["spec"]));
  EXPECT_EQ(StringAt(frozen, {"spec", "node"}), "n");
  EXPECT_FALSE(FrozenOf(frozen["spec"]));
  EXPECT_TRUE(FrozenOf(frozen["spec"]["volumes"][0]));
  // CEL may ask in a loop, and counting the text's members takes as long as there are members.
  EXPECT_EQ(frozen["spec"]["volumes"][0].size(), 1);
  EXPECT_FALSE(FrozenOf(frozen["spec"]["volumes"][0]));
}

TEST(FrozenTest, ThreadsReadOneDocument) {
  RandomJson random(3);
  for (int round = 0; round < 100; ++round) {
    const Json parsed = Padded({{"a", random.Value(5)}, {"b", random.Value(5)}});
    const Json frozen = Frozen(parsed);
    const std::jthread thaws([&] { EXPECT_EQ(frozen.dump(), parsed.dump()); });
    const std::jthread copies([&] { EXPECT_EQ(Json(frozen).dump(), Dump(frozen)); });
    EXPECT_EQ(frozen, parsed);
  }
}

TEST(FrozenTest, AnyDepthCanBeDestroyed) {
  Json deep = Frozen(Padded({{"a", 1}}));
  for (int level = 0; level < 300'000; ++level) {
    Json outer;
    (level % 2 == 0 ? outer["a"] : outer.emplace_back()) = std::move(deep);
    deep = std::move(outer);
  }
  EXPECT_GT(MeasureJson(deep).depth, kMaxJsonDepth);
}

}  // namespace
}  // namespace pintle::model::testing
