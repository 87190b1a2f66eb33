#include "server/undo/plan/field_reversal.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_join.h"

namespace pintle::server::undo {
namespace {

struct ReversalCase {
  const char* name;
  // The `spec` of each version, as JSON.
  std::string before, after, now, expected;
  std::string conflicts{};
  std::string kind = "Pod";
};

nlohmann::json ObjectWith(const std::string& kind, const std::string& spec) {
  return {{"apiVersion", kind == "Pod" ? "v1" : "example.com/v1"},
          {"kind", kind},
          {"spec", nlohmann::json::parse(spec)}};
}

const nlohmann::json& SiteDefinition() {
  static const nlohmann::json kDefinition = nlohmann::json::parse(R"({"spec": {"versions": [
    {"name": "v1", "schema": {"openAPIV3Schema": {"properties": {"spec": {"properties": {
      "routes": {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["host"]},
      "tags": {"x-kubernetes-list-type": "set"}}}}}}}]}})");
  return kDefinition;
}

std::string PathsOf(const FieldNotes& notes) {
  return absl::StrJoin(notes, " ", [](std::string* out, const auto& each) { *out += each.first; });
}

TEST(ReverseEdit, ReversesItsFieldsAndNoOthers) {
  const std::vector<ReversalCase> cases = {
      {"another field stays", R"({"a": 1, "b": 1})", R"({"a": 2, "b": 1})", R"({"a": 2, "b": 3})",
       R"({"a": 1, "b": 3})"},
      {"both changed it", R"({"a": 1, "b": 1})", R"({"a": 2, "b": 2})", R"({"a": 3, "b": 2})",
       R"({"a": 3, "b": 1})", "spec.a"},
      {"an item has moved", R"({"containers": [{"name": "a", "image": "1"}]})",
       R"({"containers": [{"name": "a", "image": "2"}]})",
       R"({"containers": [{"name": "b"}, {"name": "a", "image": "2"}]})",
       R"({"containers": [{"name": "b"}, {"name": "a", "image": "1"}]})"},
      {"an item returns to its place",
       R"({"initContainers": [{"name": "a"}, {"name": "b"}, {"name": "c"}]})",
       R"({"initContainers": [{"name": "a"}, {"name": "c"}]})",
       R"({"initContainers": [{"name": "a"}, {"name": "c"}, {"name": "d"}]})",
       R"({"initContainers": [{"name": "a"}, {"name": "b"}, {"name": "c"}, {"name": "d"}]})"},
      {"the order returns", R"({"initContainers": [{"name": "a"}, {"name": "b"}]})",
       R"({"initContainers": [{"name": "b"}, {"name": "a"}]})",
       R"({"initContainers": [{"name": "b"}, {"name": "x"}, {"name": "a"}]})",
       R"({"initContainers": [{"name": "a"}, {"name": "x"}, {"name": "b"}]})"},
      {"an added item that another has edited stays whole", R"({"a": 1})",
       R"({"a": 1, "containers": [{"name": "a", "image": "1"}]})",
       R"({"a": 1, "containers": [{"name": "a", "image": "1", "tty": true}]})",
       R"({"a": 1, "containers": [{"name": "a", "image": "1", "tty": true}]})",
       "spec.containers[a]"},
      {"a removed item is not half restored",
       R"({"containers": [{"name": "a", "image": "1"}, {"name": "b"}]})",
       R"({"containers": [{"name": "a"}, {"name": "b"}]})", R"({"containers": [{"name": "b"}]})",
       R"({"containers": [{"name": "b"}]})", "spec.containers[a]"},
      {"a list without keys is one field", R"({"tolerations": [{"key": "a"}]})",
       R"({"tolerations": []})", R"({"tolerations": [{"key": "b"}]})",
       R"({"tolerations": [{"key": "b"}]})", "spec.tolerations"},
      {"an entry returns to a map that has gone", R"({"x": 1, "overhead": {"a": "1", "b": "1"}})",
       R"({"x": 1, "overhead": {"b": "1"}})", R"({"x": 1})", R"({"x": 1, "overhead": {"a": "1"}})"},
      {"an added structure keeps another's field", R"({"x": 1})",
       R"({"x": 1, "securityContext": {"runAsUser": 1}})",
       R"({"x": 1, "securityContext": {"runAsUser": 1, "fsGroup": 2}})",
       R"({"x": 1, "securityContext": {"fsGroup": 2}})"},
      {"a CRD has keys and sets", R"({"routes": [{"host": "a", "to": 1}], "tags": ["a"]})",
       R"({"routes": [{"host": "a", "to": 2}], "tags": ["b"]})",
       R"({"routes": [{"host": "z"}, {"host": "a", "to": 2}], "tags": ["b", "c"]})",
       R"({"routes": [{"host": "z"}, {"host": "a", "to": 1}], "tags": ["a", "c"]})", "", "Site"}};
  for (const ReversalCase& each : cases) {
    SCOPED_TRACE(each.name);
    const nlohmann::json before = ObjectWith(each.kind, each.before);
    const nlohmann::json after = ObjectWith(each.kind, each.after);
    const nlohmann::json definition = each.kind == "Site" ? SiteDefinition() : nlohmann::json();
    nlohmann::json object = ObjectWith(each.kind, each.now);
    for (int run = 0; run < 2; ++run) {
      FieldNotes conflicts;
      ReverseEdit({before, after, definition}, object, conflicts);
      EXPECT_EQ(object, ObjectWith(each.kind, each.expected));
      if (run == 0) {
        EXPECT_EQ(PathsOf(conflicts), each.conflicts);
      }
    }
    FieldNotes conflicts;
    object = after;
    ReverseEdit({before, after, definition}, object, conflicts);
    EXPECT_EQ(object, before);
  }
}

TEST(ReverseEdit, LeavesAFieldThatWasChangedAndChangedBackUnlessItIsForced) {
  const auto version = [](const char* value) {
    return ObjectWith("Pod", std::string(R"({"overhead": {"a": "1", "a.b": ")") + value + "\"}}");
  };
  const FieldNotes later = FieldsOfEdit({version("2"), version("3"), nullptr}, "by carol");
  EXPECT_EQ(later, (FieldNotes{{"spec.overhead[a.b]", "by carol"}}));
  for (const bool forces : {false, true}) {
    nlohmann::json object = version("2");
    FieldNotes conflicts;
    ReverseEdit({version("1"), version("2"), nullptr, &later, forces}, object, conflicts);
    EXPECT_EQ(object, version(forces ? "1" : "2"));
    EXPECT_EQ(conflicts, later);
  }
}

}  // namespace
}  // namespace pintle::server::undo
