// OwnersOfNew says what RecordUpdate finds, for objects of every kind.
#include "object/model/ownership/creator.h"

#include <gtest/gtest.h>

#include <random>

#include "object/model/ownership/managers.h"

namespace pintle::model::ownership {
namespace {

constexpr int kObjectsOfAKind = 40;
constexpr int kDeepest = 6;

// Objects as decoding leaves them, empty parts and zeros among them.
class Objects {
 public:
  explicit Objects(uint32_t seed) : random_(seed) {}

  Json Of(const Definition& definition, int depth = 0) {
    Json object = Json::object();
    for (const Field& field : definition.fields) {
      if (Chance(depth < 2 ? 3 : 6)) object[field.name] = Member(field, depth);
    }
    return object;
  }

 private:
  bool Chance(uint32_t one_in) { return random_() % one_in == 0; }

  Json Member(const Field& field, int depth) {
    if (Chance(20)) return nullptr;
    if (field.shape == FieldShape::kSingle) return Value(field, depth);
    Json all = field.shape == FieldShape::kList ? Json::array() : Json::object();
    for (uint32_t left = random_() % 4; left > 0; --left) {
      if (all.is_array()) {
        all.push_back(Value(field, depth));
      } else {
        all["k" + std::to_string(left)] = Value(field, depth);
      }
    }
    return all;
  }

  Json Value(const Field& field, int depth) {
    switch (field.kind) {
      case FieldKind::kObject:
        return depth < kDeepest ? Of(*field.definition, depth + 1) : Json::object();
      case FieldKind::kInteger:
      case FieldKind::kNumber:
        return random_() % 3;
      case FieldKind::kBoolean:
        return Chance(2);
      case FieldKind::kStrings:
        return Json::array({"a"});
      case FieldKind::kRaw:
        return {{"x", 1}, {"y", Json::object()}};
      default:
        return std::string(random_() % 3, 'a');
    }
  }

  std::mt19937 random_;
};

Json Expected(const Json& object, const Creator& creator) {
  Write write;
  write.manager = creator.manager;
  write.api_version = creator.api_version;
  write.time = creator.time;
  write.definition = creator.definition;
  if (!creator.sets_status) write.out_of_reach["f:status"] = Json::object();
  Json owners = Json::array();
  RecordUpdate(owners, Json::object(), object, write);
  return owners;
}

void ExpectSame(const Json& object, const Definition* definition, bool sets_status) {
  const Creator creator{"somebody", "v1", "2024-01-01T00:00:00Z", definition, sets_status};
  const std::string text = OwnersOfNew(object, creator);
  const Json found = text.empty() ? Json::array() : Json::parse(text, nullptr, false);
  ASSERT_EQ(found, Expected(object, creator)) << object;
  // Sorted, like everything that is written.
  EXPECT_EQ(text, text.empty() ? "" : found.dump());
}

TEST(OwnersOfNewTest, EveryKind) {
  Objects objects(1);
  size_t owned = 0;
  for (const Definition* definition : BuiltInSchema().definitions()) {
    if (definition->kind.empty()) continue;
    for (int i = 0; i < kObjectsOfAKind; ++i) {
      const Json object = objects.Of(*definition);
      ASSERT_NO_FATAL_FAILURE(ExpectSame(object, definition, i % 2 == 0)) << definition->name;
      owned += !OwnersOfNew(object, {"m", "v1", "", definition}).empty();
    }
  }
  EXPECT_GT(owned, 1000U);
}

TEST(OwnersOfNewTest, WithoutASchema) {
  Objects objects(2);
  const Definition* pod = BuiltInSchema().FindByKind("", "v1", "Pod");
  for (int i = 0; i < 1000; ++i)
    ASSERT_NO_FATAL_FAILURE(ExpectSame(objects.Of(*pod), nullptr, true));
}

}  // namespace
}  // namespace pintle::model::ownership
