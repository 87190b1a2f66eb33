#include "object/model/schema/schema.h"

#include <gtest/gtest.h>

#include "object/model/kinds/resource.h"
#include "object/model/schema/definition_texts.h"

namespace pintle::model {
namespace {

TEST(BuiltInSchema, IsWellFormed) {
  const absl::StatusOr<Schema> schema = Schema::Parse(DefinitionTexts());
  ASSERT_TRUE(schema.ok()) << std::string(schema.status().message());
  for (const Definition* definition : schema->definitions()) {
    for (const Field& field : definition->fields) {
      const std::string where = definition->name + "." + field.name;
      EXPECT_EQ(field.kind == FieldKind::kObject, field.definition != nullptr) << where;
      if (!field.merge_key.empty()) {
        ASSERT_NE(field.definition, nullptr) << where;
        EXPECT_NE(field.definition->FindField(field.merge_key), nullptr) << where;
        EXPECT_TRUE(field.merges()) << where;
      }
      for (const std::string& key : field.list_map_keys) {
        EXPECT_NE(field.definition->FindField(key), nullptr) << where;
      }
    }
  }
}

TEST(BuiltInSchema, SaysWhatEverythingIs) {
  for (const Definition* definition : BuiltInSchema().definitions()) {
    EXPECT_FALSE(definition->description.empty()) << definition->name;
    for (const Field& field : definition->fields) {
      EXPECT_FALSE(field.description.empty()) << definition->name << "." << field.name;
    }
  }
}

TEST(BuiltInSchema, KnowsEveryRow) {
  for (const Resource& row : AllResources()) {
    const Definition* definition = BuiltInSchema().Find(row.definition);
    ASSERT_NE(definition, nullptr) << row.definition;
    EXPECT_EQ(definition->kind, row.kind);
    EXPECT_EQ(BuiltInSchema().FindByKind(row.group, row.version, row.kind), definition);
    EXPECT_NE(BuiltInSchema().FindByKind(row.group, row.version, row.kind + "List"), nullptr);
    for (const Subresource& subresource : row.subresources) {
      if (subresource.kind.empty()) continue;
      EXPECT_NE(
          BuiltInSchema().FindByKind(subresource.group, subresource.version, subresource.kind),
          nullptr)
          << subresource.kind;
    }
  }
}

TEST(MergeRules, AreThoseOfKubernetes) {
  const struct {
    const char* definition;
    const char* field;
    bool merge_list;
    bool retain_keys;
    const char* key;
  } kCases[] = {
      {"io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta", "ownerReferences", true, false, "uid"},
      {"io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta", "finalizers", true, false, ""},
      {"io.k8s.api.core.v1.PodSpec", "containers", true, false, "name"},
      {"io.k8s.api.core.v1.PodSpec", "volumes", true, true, "name"},
      {"io.k8s.api.core.v1.PodSpec", "tolerations", false, false, ""},
      {"io.k8s.api.core.v1.PodSpec", "hostAliases", true, false, "ip"},
      {"io.k8s.api.core.v1.PodSpec", "topologySpreadConstraints", true, false, "topologyKey"},
      {"io.k8s.api.core.v1.Container", "ports", true, false, "containerPort"},
      {"io.k8s.api.core.v1.Container", "env", true, false, "name"},
      {"io.k8s.api.core.v1.Container", "volumeMounts", true, false, "mountPath"},
      {"io.k8s.api.core.v1.Container", "args", false, false, ""},
      {"io.k8s.api.core.v1.ServiceSpec", "ports", true, false, "port"},
      {"io.k8s.api.core.v1.ServiceAccount", "secrets", true, false, "name"},
      {"io.k8s.api.core.v1.NodeSpec", "podCIDRs", true, false, ""},
      {"io.k8s.api.core.v1.NodeSpec", "taints", false, false, ""},
      {"io.k8s.api.core.v1.NodeStatus", "addresses", true, false, "type"},
      {"io.k8s.api.core.v1.PodStatus", "conditions", true, false, "type"},
      {"io.k8s.api.core.v1.Endpoints", "subsets", false, false, ""},
      {"io.k8s.api.apps.v1.DeploymentSpec", "strategy", false, true, ""},
      {"io.k8s.api.apps.v1.DeploymentStatus", "conditions", true, false, "type"},
  };
  for (const auto& test : kCases) {
    const Definition* definition = BuiltInSchema().Find(test.definition);
    ASSERT_NE(definition, nullptr) << test.definition;
    ASSERT_NE(definition->FindField(test.field), nullptr) << test.field;
    const MergeRule rule = FindMergeRule(definition, test.field);
    EXPECT_EQ(rule.merge_list, test.merge_list) << test.definition << "." << test.field;
    EXPECT_EQ(rule.retain_keys, test.retain_keys) << test.definition << "." << test.field;
    EXPECT_EQ(rule.merge_key, test.key) << test.definition << "." << test.field;
  }
  EXPECT_EQ(FindMergeRule(nullptr, "spec").element, nullptr);
  EXPECT_EQ(FindMergeRule(BuiltInSchema().Find("io.k8s.api.core.v1.Pod"), "nosuch").element,
            nullptr);
}

// A version that is like another has its types under names of its own, but for those it says
// itself.
TEST(SchemaText, TakesTypesFromAnotherVersion) {
  const absl::StatusOr<Schema> schema =
      Schema::Parse({"package a.b.v1 g v1\n"
                     "type Car kind\n  engine Engine\n  wheels []Wheel\n"
                     "type Engine\n  power int32\n  oil Oil\n"
                     "type Oil\n  name string\n"
                     "type Wheel\n  size int32\n"
                     "type Boat kind\n  length int32\n",
                     "package a.b.v1beta1 g v1beta1 like v1 Car\n"
                     "type Wheel\n  width int32\n"});
  ASSERT_TRUE(schema.ok()) << std::string(schema.status().message());
  const Definition* car = schema->FindByKind("g/v1beta1", "Car");
  ASSERT_NE(car, nullptr);
  EXPECT_EQ(car->name, "a.b.v1beta1.Car");
  EXPECT_EQ(car->FindField("wheels")->definition, schema->Find("a.b.v1beta1.Wheel"));
  EXPECT_NE(schema->Find("a.b.v1beta1.Wheel")->FindField("width"), nullptr);
  const Definition* engine = car->FindField("engine")->definition;
  EXPECT_EQ(engine->name, "a.b.v1beta1.Engine");
  EXPECT_EQ(engine->FindField("oil")->definition->name, "a.b.v1beta1.Oil");
  EXPECT_EQ(schema->Find("a.b.v1beta1.Boat"), nullptr);
  EXPECT_EQ(schema->FindByKind("g/v1", "Car")->FindField("engine")->definition->name,
            "a.b.v1.Engine");
}

TEST(SchemaText, IsRefusedWithItsLine) {
  const struct {
    const char* text;
    const char* message;
  } kCases[] = {
      {"nonsense\n", "line 1 of package : neither package, type nor field: nonsense"},
      {"package a.b.v1 - v1\n  field string\n",
       "line 2 of package a.b.v1: a field has a type: field"},
      {"package a.b.v1 - v1\ntype T\n  f []\n", "line 3 of package a.b.v1: no such type: "},
      {"package a.b.v1 - v1\ntype T\n  f string wild=1\n",
       "line 3 of package a.b.v1: unknown attribute: wild=1"},
      {"package a.b.v1 - v1\ntype T\ntype T\n", "line 3 of package a.b.v1: defined twice: T"},
      {"package a.b.v1 - v1\ntype T\n  f Missing\n", "no such definition: a.b.v1.Missing"},
      {"package a.b.v1 - v1\ntype T\n  f string\n  f bool\n", "field defined twice: f"},
      {"package a.b.v1 - v1\ntype T\n  f string pb=1.2.3.4\n",
       "line 3 of package a.b.v1: no field number: 1.2.3.4"},
      {"package a.b.v2 - v2 like v1 T\n", "no such definition: a.b.v1.T"},
      {"package a.b.v2 - v2 like v1\n",
       "line 1 of package : a package has prefix, group and version: package"},
  };
  for (const auto& test : kCases) {
    const absl::StatusOr<Schema> schema = Schema::Parse({test.text});
    ASSERT_FALSE(schema.ok()) << test.text;
    EXPECT_EQ(std::string(schema.status().message()), test.message);
  }
}

}  // namespace
}  // namespace pintle::model
