// What is read from a part of an object equals what is read from all of it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "object/text.h"
#include "server/kube/admission/quota_usage.h"
#include "server/kube/document/selectors.h"
#include "server/kube/openapi/schema.h"
#include "server/kube/selection/matcher.h"
#include "server/kube/storage/stored_form.h"
#include "tests/etcd/fakes.h"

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

Json FilledObject(const Resource& resource) {
  int counter = 0;
  Json object = FilledObject(*BuiltInSchema().Find(resource.definition), 4, counter);
  object["kind"] = resource.kind;
  return object;
}

TEST(Projection, KeepsWhatEveryFieldSelectorReads) {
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
          resource,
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
