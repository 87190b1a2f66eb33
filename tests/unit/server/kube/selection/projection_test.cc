// What is read from a part of an object equals what is read from all of it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "object/model/document/selectors.h"
#include "object/model/schema/schema.h"
#include "object/text.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/response/object_items.h"
#include "server/kube/response/table.h"
#include "server/kube/selection/matcher.h"
#include "server/kube/selection/references.h"
#include "server/kube/storage/stored_form.h"
#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

// Every field of the schema has a value, and no two strings or numbers are equal.
Json FilledObject(const Definition& definition, int depth, int& counter) {
  Json object = Json::object();
  for (const Field& field : definition.fields) {
    Json value = StrCat(++counter);
    if (field.kind == FieldKind::kInteger) value = counter;
    if (field.kind == FieldKind::kBoolean) value = true;
    if (field.kind == FieldKind::kObject)
      value = depth == 0 ? Json::object() : FilledObject(*field.definition, depth - 1, counter);
    if (field.shape == FieldShape::kList) value = Json::array({value});
    if (field.shape == FieldShape::kMap) value = {{"cpu", value}, {"storage", value}};
    object[field.name] = value;
  }
  return object;
}

Json FilledObject(const Resource& resource, int depth = 4) {
  int counter = 0;
  Json object = FilledObject(*BuiltInSchema().Find(resource.definition), depth, counter);
  object["kind"] = resource.kind;
  return object;
}

TEST(Projection, KeepsWhatEveryFieldSelectorReads) {
  etcd::testing::FakeMember member;
  const Store store(member, nullptr);
  int checked = 0;
  for (const Resource& resource : AllResources()) {
    if (resource.field_labels.empty()) continue;
    const std::string value = EncodeStored(resource, FilledObject(resource));
    const kv::KeyValueView pair{.key = "k", .value = value, .lease = {}};
    const Json whole = *DecodeStored(resource, pair);
    const ValuesPtr values = ValuesReader(resource).Read(pair);
    for (const FieldLabel& field : resource.field_labels) {
      SCOPED_TRACE(resource.qualified() + " " + field.path);
      const std::string expected = field.value(whole);
      EXPECT_NE(expected, "");
      EXPECT_EQ(values->Find(FieldKey(resource, field.path)), expected);
      const Matcher matcher(
          store, resource,
          {{}, *FieldSelector::Parse(resource.field_labels, field.path + "=" + expected)});
      EXPECT_TRUE(*matcher.Matches(pair));
      ++checked;
    }
  }
  EXPECT_GT(checked, 30);
}

TEST(Projection, KeepsWhatQuotasRead) {
  for (const Resource& resource : AllResources()) {
    if (CountsObjectsOnly(resource)) continue;
    SCOPED_TRACE(resource.qualified());
    Json object = FilledObject(resource);
    if (resource.plural == "pods") {  // a resize in progress, with a sidecar
      object["spec"].erase("resources");
      object["spec"]["initContainers"][0]["restartPolicy"] = "Always";
      for (const auto& [list, statuses] : {std::pair("containers", "containerStatuses"),
                                           std::pair("initContainers", "initContainerStatuses")})
        object["status"][statuses][0]["name"] = object["spec"][list][0]["name"];
    }
    const std::string value = EncodeStored(resource, object);
    JsonProjection projection;
    for (const std::string_view path : Split(EvaluatorOf(resource)->reads, ' '))
      projection.Add(path);
    const Json part =
        *DecodeStoredPart(resource, {.key = "k", .value = value, .lease = {}}, projection);
    const etcd::testing::FakeMember member;
    UsageContext context{StoreView(member.view(), nullptr), "a", absl::UnixEpoch()};
    EXPECT_EQ(WriteAmounts(*UsageOf(resource, part, context)),
              WriteAmounts(*UsageOf(resource, object, context)));
    for (const char* scope : {"Terminating", "BestEffort", "PriorityClass",
                              "CrossNamespacePodAffinity", "VolumeAttributesClass"}) {
      const Json quota = {{"spec", {{"scopes", {scope}}}}};
      EXPECT_EQ(InScope(quota, resource, part), InScope(quota, resource, object)) << scope;
    }
  }
}

// Removes some members, and repeats items so that they come to differ.
void ThinOut(Json& value, std::mt19937& random) {
  if (value.is_array() && !value.empty() && random() % 2 == 0) value.push_back(Json(value[0]));
  if (value.is_object()) {
    for (auto it = value.begin(); it != value.end();)
      it = random() % 4 == 0 ? value.erase(it) : std::next(it);
  }
  if (!value.is_structured()) return;
  for (Json& part : value) ThinOut(part, random);
}

std::string ThinnedValue(const Resource& resource, Json object, std::mt19937& random) {
  for (Json& part : object) ThinOut(part, random);
  return EncodeStored(resource, object);
}

TEST(Projection, KeepsTheEdgesOfTheNodeGraph) {
  std::mt19937 random(1);
  for (const char* plural : {"pods", "persistentvolumes"}) {
    const Resource& resource = *FindResource("", "v1", plural);
    const Json filled = FilledObject(resource, 6);
    JsonProjection both = ValuesReader(resource).projection();
    both.AddPathsOf(EdgeProjection(resource));
    size_t edges = 0;
    for (int round = 0; round < 30; ++round) {
      const std::string value = ThinnedValue(resource, filled, random);
      const GraphEdges whole = EdgesOf(resource, ParseStored(value));
      const GraphEdges part =
          EdgesOf(resource, ParseStored(*EdgeProjection(resource).Apply(*both.Apply(value))));
      EXPECT_EQ(part.from, whole.from);
      EXPECT_EQ(part.to, whole.to);
      edges += whole.from.size() * whole.to.size();
    }
    EXPECT_GT(edges, 30U);
  }
}

// The JSON of a list's item. Each call has a new key, so that it finds nothing in the cache.
std::string ItemOf(const Resource& resource, const ResponseForm& form, kv::KeyValueView pair,
                   absl::Time now = absl::UnixEpoch()) {
  static etcd::testing::FakeMember member;
  static const Store store(member, nullptr);
  static int calls = 0;
  const std::string key = StrCat(++calls);
  pair.key = key;
  ObjectItems items(store, resource, form, now);
  const Result<ObjectItems::Item> item = items.OfWritten(pair, 0);
  if (!item.ok()) return item.error().message;
  std::string text;
  const std::string_view rest = items.AppendStart(*item, text);
  return text.append(rest);
}

TEST(ObjectItems, CutsOurValuesAndRewritesThoseOfOthers) {
  const Resource& pods = *FindResource("", "v1", "pods");
  const std::string stored = EncodeStored(
      pods,
      Json::parse(
          R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","resourceVersion":"3"},"a":1})"));
  EXPECT_EQ(stored, R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"p"},"a":1})");
  EXPECT_EQ(ItemOf(pods, {}, {.value = stored, .mod_revision = 7}),
            R"({"metadata":{"resourceVersion":"7","name":"p"},"a":1})");
  for (const char* foreign : {R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"p"}})",
                              R"({"kind":"Pod","apiVersion":"v1","metadata":{}})", "{}"}) {
    for (const Transform transform : {Transform::kNone, Transform::kPartialList}) {
      const std::string text =
          ItemOf(pods, {.transform = transform}, {.value = foreign, .mod_revision = 7});
      EXPECT_EQ(Json::parse(text)["metadata"]["resourceVersion"], "7") << foreign;
    }
  }
}

void ExpectRowOfWholeDocument(const Resource& resource, const std::string& value,
                              IncludeObject included) {
  const ResponseForm form{.transform = Transform::kTable, .include_object = included};
  const kv::KeyValueView pair{.key = "k", .value = value, .mod_revision = 7, .lease = {}};
  const absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  const std::string row = ItemOf(resource, form, pair, now);
  EXPECT_EQ(Json::parse(row), TableRow(resource, form, *DecodeStored(resource, pair), now));
}

TEST(Projection, TableRowsEqualThoseOfWholeDocuments) {
  std::mt19937 random(1);
  for (const Resource& resource : AllResources()) {
    if (resource.row == nullptr || resource.storage_prefix.empty()) continue;
    SCOPED_TRACE(resource.qualified());
    ExpectRowOfWholeDocument(resource, ThinnedValue(resource, FilledObject(resource), random),
                             static_cast<IncludeObject>(random() % 3));
  }
}

// With the values on which the cells depend.
TEST(Projection, KeepsWhatAPodsCellsRead) {
  const Resource& pods = *FindResource("", "v1", "pods");
  const Json pod = Json::parse(R"({"kind":"Pod",
    "metadata":{"name":"p","creationTimestamp":"2027-01-01T00:00:00Z","deletionTimestamp":"2027-01-02T00:00:00Z"},
    "spec":{"containers":[{"name":"c"}],"initContainers":[{"name":"i","restartPolicy":"Always"}],
            "nodeName":"n","readinessGates":[{"conditionType":"Ready"}]},
    "status":{"phase":"Failed","reason":"NodeLost","nominatedNodeName":"m","podIP":"10.0.0.1",
      "podIPs":[{"ip":"10.0.0.2"}],
      "conditions":[{"type":"PodScheduled","reason":"SchedulingGated"},{"type":"Ready","status":"True"}],
      "initContainerStatuses":[{"name":"i","started":true,"ready":true,"restartCount":2}],
      "containerStatuses":[{"ready":true,"restartCount":1,"state":{"running":{}}}]}})");
  std::mt19937 random(1);
  for (int round = 0; round < 300; ++round)
    ExpectRowOfWholeDocument(pods, ThinnedValue(pods, pod, random), IncludeObject::kMetadata);
}

TEST(Projection, MetadataEndsAnywhereInTheValue) {
  const Resource& resource = *FindResource("", "v1", "configmaps");
  const ResponseForm form{.transform = Transform::kPartialList};
  for (size_t before = 0; before < 70; ++before) {
    for (const size_t after : {0, 40, 50, 51, 52, 53, 54, 120}) {
      const std::string text = EncodeStored(Json{
          {"kind", "ConfigMap"},
          {"apiVersion", "v1"},
          {"metadata", {{"annotations", {{std::string(before, 'a'), R"(}\"{\\)"}}}, {"name", "}"}}},
          {"data", {{"", std::string(after, '}')}}}});
      const std::vector<char> exact(text.begin(), text.end());  // ASan sees a read beyond it
      const kv::KeyValueView pair{
          .key = "k", .value = {exact.data(), exact.size()}, .mod_revision = 7, .lease = {}};
      const std::string item = ItemOf(resource, form, pair);
      ASSERT_EQ(Json::parse(item), PartialObject(form, *DecodeStored(resource, pair))) << text;
    }
  }
}

TEST(Projection, DropsWhatIsEmptyOnTheWayToAPath) {
  JsonProjection projection(JsonProjection::Empty::kDrop);
  projection.Add("a.b.c");
  EXPECT_EQ(projection.Apply(R"({"a":[{"b":[]},{"b":{"c":{}}},{"x":1},{"b":{"c":[]}},{}]})"),
            R"({"a":[{"b":{"c":{}}},{"b":{"c":[]}}]})");
  EXPECT_EQ(projection.Apply(R"({"a":[{"b":{"x":1}}]})"), "{}");
}

TEST(Projection, KeepsNamesAndSkipsAnyEscapes) {
  JsonProjection projection;
  projection.Add("data.*");
  std::mt19937 random(1);
  for (int round = 0; round < 500; ++round) {
    std::string text(random() % 200, ' ');
    for (char& each : text) each = "\"\\\n}x"[random() % 5];
    const std::string json = Dump({{"data", {{"a", text}, {"b", {{"c", 1}}}}}, {"z", text}});
    ASSERT_EQ(projection.Apply(json), R"({"data":{"a":null,"b":null}})") << json;
    ASSERT_EQ(projection.Apply(json.substr(0, json.size() - 2)), std::nullopt) << json;
  }
}

TEST(Projection, ReadsAnySpellingOfJson) {
  JsonProjection projection;
  projection.Add("a.b");
  EXPECT_EQ(projection.Apply(R"({ "x" : [1,"}"], "a" : { "c":{}, "b" : [ 1 ] } } )"),
            R"({"a":{"b":[ 1 ]}})");
  EXPECT_EQ(projection.Apply(R"({"a":[{"b":1,"c":2},3,[{"c":4}]]})"),
            R"({"a":[{"b":1},3,[{"c":4}]]})");
  EXPECT_EQ(projection.Apply(R"({"a":null,"\u0061":{"b":2}})"), R"({"a":null,"\u0061":{"b":2}})");
  const std::string whole = R"({"a":{"b":"x\\","c":[{"d":1}]},"e":[{}]})";
  for (size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(projection.Apply(whole.substr(0, size)), std::nullopt) << size;
  for (const char* malformed : {"[]", "{,}", R"({"a":1,})", R"({"a" 1})", "{}{}"})
    EXPECT_EQ(projection.Apply(malformed), std::nullopt) << malformed;
}

}  // namespace
}  // namespace pintle::server::kube
