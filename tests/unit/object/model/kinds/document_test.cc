#include "object/model/apidocs/document.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <random>
#include <set>
#include <string>

#include "base/byte_codec.h"
#include "object/model/apidocs/fingerprint.h"
#include "object/model/custom/custom_rows.h"
#include "tests/unit/base/rounds.h"

namespace pintle::model {
namespace {

std::vector<const Resource*> BuiltInRows() {
  std::vector<const Resource*> rows;
  for (const Resource& row : AllResources()) rows.push_back(&row);
  return rows;
}

OpenApiDocuments DocumentsOf(const std::vector<const Resource*>& rows) {
  OpenApiDocuments documents(BuiltInSchema(), "v1.33.0");
  documents.SetResources(rows);
  return documents;
}

OpenApiDocuments& Documents() {
  static OpenApiDocuments& documents = *new OpenApiDocuments(DocumentsOf(BuiltInRows()));
  return documents;
}

// Every "$ref" anywhere below.
void CollectRefs(const Json& json, std::set<std::string>& refs) {
  if (json.is_object() && json.contains("$ref") && json["$ref"].is_string()) {
    refs.insert(json["$ref"].get<std::string>());
  }
  if (json.is_structured()) {
    for (const Json& child : json) CollectRefs(child, refs);
  }
}

void ExpectRefsResolve(const Json& document, const std::string& prefix, const Json& schemas) {
  std::set<std::string> refs;
  CollectRefs(document, refs);
  EXPECT_GT(refs.size(), 10U);
  for (const std::string& ref : refs) {
    ASSERT_TRUE(ref.starts_with(prefix)) << ref;
    EXPECT_TRUE(schemas.contains(ref.substr(prefix.size()))) << ref;
  }
}

bool HasQueryParameter(const Json& operation, std::string_view name) {
  for (const Json& parameter : operation["parameters"]) {
    if (parameter["name"] == name && parameter["in"] == "query") return true;
  }
  return false;
}

TEST(OpenApiV2, RefersOnlyToWhatItDefines) {
  const Json document = Json::parse(Documents().V2Json()->Join());
  EXPECT_EQ(document["swagger"], "2.0");
  ExpectRefsResolve(document, "#/definitions/", document["definitions"]);
}

TEST(OpenApiV2, TellsHowEachKindIsPatched) {
  const Json document = Json::parse(Documents().V2Json()->Join());
  for (const Resource& row : AllResources()) {
    const std::string base = (row.group.empty() ? "/api/" : "/apis/") + row.group_version() + "/";
    const std::string path =
        base + (row.namespaced ? "namespaces/{namespace}/" : "") + row.plural + "/{name}";
    if (row.make_all != nullptr || row.is_review || row.kind == "Binding")
      continue;  // nothing is stored that could be patched
    ASSERT_TRUE(document["paths"].contains(path)) << path;
    const Json& patch = document["paths"][path]["patch"];
    const Json kind = {{"group", row.group}, {"version", row.version}, {"kind", row.kind}};
    EXPECT_EQ(patch["x-kubernetes-group-version-kind"], kind);
    EXPECT_EQ(patch["x-kubernetes-action"], "patch");
    for (const char* name : {"dryRun", "fieldManager", "fieldValidation", "force"}) {
      EXPECT_TRUE(HasQueryParameter(patch, name)) << path << " " << name;
    }
    EXPECT_EQ(document["definitions"][row.definition]["x-kubernetes-group-version-kind"],
              Json::array({kind}));
  }
}

TEST(OpenApiV2, CarriesMergeMetadata) {
  const Json document = Json::parse(Documents().V2Json()->Join());
  const Json& pod = document["definitions"]["io.k8s.api.core.v1.PodSpec"]["properties"];
  EXPECT_EQ(pod["volumes"]["x-kubernetes-patch-strategy"], "merge,retainKeys");
  EXPECT_EQ(pod["containers"]["x-kubernetes-patch-merge-key"], "name");
  EXPECT_EQ(pod["containers"]["x-kubernetes-list-map-keys"], Json::array({"name"}));
  const Json& spec = document["definitions"]["io.k8s.api.apps.v1.DeploymentSpec"];
  EXPECT_EQ(spec["required"], Json::array({"selector", "template"}));
}

// A decoder for what the tests look at: fields by number, names of a map's entries.
using base::ByteReader;
using base::NextField;
using base::WireField;

std::vector<std::string_view> SubMessages(std::string_view message, uint32_t number) {
  std::vector<std::string_view> values;
  ByteReader reader(message);
  WireField field;
  while (NextField(reader, field)) {
    if (field.number == number) {
      EXPECT_EQ(field.wire_type, 2U);
      values.push_back(field.bytes);
    }
  }
  EXPECT_TRUE(reader.ok());
  return values;
}

std::map<std::string, std::string_view> Entries(std::string_view message, uint32_t number) {
  std::map<std::string, std::string_view> entries;
  for (std::string_view entry : SubMessages(message, number)) {
    const auto names = SubMessages(entry, 1);
    const auto values = SubMessages(entry, 2);
    if (names.size() != 1 || values.size() != 1) {
      ADD_FAILURE() << "an entry has one name and one value";
      continue;
    }
    EXPECT_TRUE(entries.emplace(std::string(names[0]), values[0]).second) << names[0];
  }
  return entries;
}

// The same schema in both forms, compared from the root down.
void ExpectSameSchema(std::string_view message, const Json& json, const std::string& where) {
  const auto ref = SubMessages(message, 1);
  EXPECT_EQ(ref.empty() ? "" : std::string(ref[0]), json.value("$ref", "")) << where;
  const auto format = SubMessages(message, 2);
  EXPECT_EQ(format.empty() ? "" : std::string(format[0]), json.value("format", "")) << where;
  const auto type = SubMessages(message, 22);
  EXPECT_EQ(type.empty() ? "" : std::string(SubMessages(type[0], 1).at(0)), json.value("type", ""))
      << where;
  EXPECT_EQ(SubMessages(message, 19).size(), json.value("required", Json::array()).size()) << where;
  const auto items = SubMessages(message, 23);
  ASSERT_EQ(items.size(), json.contains("items") ? 1U : 0U) << where;
  if (!items.empty()) ExpectSameSchema(SubMessages(items[0], 1).at(0), json["items"], where + "[]");
  const auto more = SubMessages(message, 21);
  ASSERT_EQ(more.size(), json.contains("additionalProperties") ? 1U : 0U) << where;
  if (!more.empty()) {
    ExpectSameSchema(SubMessages(more[0], 1).at(0), json["additionalProperties"], where + "{}");
  }
  const auto properties = SubMessages(message, 25);
  ASSERT_EQ(properties.size(), json.contains("properties") ? 1U : 0U) << where;
  if (!properties.empty()) {
    const auto entries = Entries(properties[0], 1);
    EXPECT_EQ(entries.size(), json["properties"].size()) << where;
    for (const auto& [name, value] : entries) {
      ASSERT_TRUE(json["properties"].contains(name)) << where << "." << name;
      ExpectSameSchema(value, json["properties"][name], where + "." + name);
    }
  }
  for (const auto& [name, any] : Entries(message, 31)) {
    EXPECT_EQ(Json::parse(SubMessages(any, 2).at(0)), json[name]) << where << " " << name;
  }
}

TEST(OpenApiV2Protobuf, SaysTheSameAsTheJson) {
  const Json json = Json::parse(Documents().V2Json()->Join());
  const std::string bytes = Documents().V2Protobuf()->Join();
  ASSERT_EQ(SubMessages(bytes, 1), std::vector<std::string_view>{"2.0"});
  const auto definitions = Entries(SubMessages(bytes, 9).at(0), 1);
  ASSERT_EQ(definitions.size(), json["definitions"].size());
  for (const auto& [name, schema] : definitions) {
    ASSERT_TRUE(json["definitions"].contains(name)) << name;
    ExpectSameSchema(schema, json["definitions"][name], name);
  }
  const auto paths = Entries(SubMessages(bytes, 8).at(0), 2);
  EXPECT_EQ(paths.size(), json["paths"].size());
}

TEST(OpenApiV2Protobuf, DeclaresDryRunWhereKubectlLooksForIt) {
  const std::string bytes = Documents().V2Protobuf()->Join();
  const auto paths = Entries(SubMessages(bytes, 8).at(0), 2);
  const std::string_view patch =
      SubMessages(paths.at("/apis/apps/v1/namespaces/{namespace}/deployments/{name}"), 8).at(0);
  EXPECT_EQ(
      Json::parse(SubMessages(Entries(patch, 13).at("x-kubernetes-group-version-kind"), 2).at(0)),
      (Json{{"group", "apps"}, {"version", "v1"}, {"kind", "Deployment"}}));
  std::set<std::string> names;
  for (std::string_view item : SubMessages(patch, 8)) {
    for (std::string_view other : SubMessages(SubMessages(item, 1).at(0), 2)) {
      for (std::string_view query : SubMessages(other, 3)) {
        names.insert(std::string(SubMessages(query, 4).at(0)));
      }
    }
  }
  EXPECT_TRUE(names.contains("dryRun"));
  EXPECT_TRUE(names.contains("fieldValidation"));
}

TEST(OpenApiV3, HasADocumentForEachGroupVersion) {
  const Json index = Json::parse(Documents().V3Index()->Join());
  std::set<std::string> served;
  for (const Resource& row : AllResources()) {
    served.insert((row.group.empty() ? "api/" : "apis/") + row.group_version());
  }
  ASSERT_EQ(index["paths"].size(), served.size());
  for (const std::string& path : served) {
    const OpenApiDocuments::BodyPtr body = Documents().V3(path);
    ASSERT_NE(body, nullptr) << path;
    EXPECT_EQ(index["paths"][path]["serverRelativeURL"],
              "/openapi/v3/" + path + "?hash=" + body->hash);
    const Json document = Json::parse(body->Join());
    ExpectRefsResolve(document, "#/components/schemas/", document["components"]["schemas"]);
  }
  EXPECT_EQ(Documents().V3("apis/nosuch/v1"), nullptr);
}

TEST(OpenApiV3, DeclaresFieldValidation) {
  const Json document = Json::parse(Documents().V3("apis/apps/v1")->Join());
  const Json& path = document["paths"]["/apis/apps/v1/namespaces/{namespace}/deployments/{name}"];
  EXPECT_TRUE(HasQueryParameter(path["patch"], "fieldValidation"));
}

TEST(OpenApiV3, AllowsNumbersAsPortsAndQuantities) {
  const Json schemas = Json::parse(Documents().V3("api/v1")->Join())["components"]["schemas"];
  for (const auto& [name, types] :
       {std::pair("util.intstr.IntOrString", R"([{"type":"integer"},{"type":"string"}])"),
        std::pair("api.resource.Quantity", R"([{"type":"string"},{"type":"number"}])")}) {
    const Json& schema = schemas[std::string("io.k8s.apimachinery.pkg.") + name];
    EXPECT_EQ(schema["oneOf"], Json::parse(types));
    EXPECT_FALSE(schema.contains("type"));
  }
}

// Each choice is one property of a CRD, and 0 is its default.
struct DocumentedCrd {
  enum Choice {
    kSchema,
    kHiddenSchema,
    kScope,
    kKind,
    kListKind,
    kStatus,
    kScale,
    kSelectable,
    kSecondVersion,
    kSecondSchema,
    kLabel,
    kColumn,
    kShortName,
    kDeleted,
    kChoices
  };
  std::array<bool, kChoices> has{};
  Json schema = {{"type", "string"}};

  std::vector<Resource> Rows(const std::string& group, const std::string& plural) const {
    Json root = {{"type", "object"}, {"properties", {{"spec", schema}}}};
    if (has[kSchema]) root["description"] = "One\ntwo \"ä\" \x01";
    // The documents have their own metadata.
    if (has[kHiddenSchema]) root["properties"]["metadata"] = {{"type", "object"}};
    Json version = {{"name", "v1"}, {"served", true}, {"storage", true}};
    version["schema"]["openAPIV3Schema"] = root;
    if (has[kStatus]) version["subresources"]["status"] = Json::object();
    if (has[kScale])
      version["subresources"]["scale"] = {{"specReplicasPath", ".spec.a"},
                                          {"statusReplicasPath", ".status.a"}};
    if (has[kSelectable]) version["selectableFields"][0]["jsonPath"] = ".spec.a";
    if (has[kColumn])
      version["additionalPrinterColumns"][0] = {
          {"name", "A"}, {"type", "string"}, {"jsonPath", ".a"}};
    Json crd = {{"spec", {{"group", group}, {"scope", has[kScope] ? "Cluster" : "Namespaced"}}}};
    crd["spec"]["versions"] = Json::array({version});
    version.update({{"name", "v2"}, {"served", has[kSecondVersion]}, {"storage", false}});
    if (has[kSecondSchema]) version["schema"]["openAPIV3Schema"] = {{"type", "object"}};
    crd["spec"]["versions"].push_back(version);
    Json& names = crd["status"]["acceptedNames"];
    names = {{"plural", plural}, {"kind", (has[kKind] ? "Other" : "Kind") + plural}};
    if (has[kListKind]) names["listKind"] = "All" + plural;
    if (has[kShortName]) names["shortNames"][0] = "s";
    if (has[kLabel]) crd["metadata"]["labels"]["a"] = "b";
    if (has[kDeleted]) crd["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    return MakeCustomRows(crd, plural, 1, 1);
  }
};

// The last four are two pairs, each of which OpenAPI v3 shows alike.
const Json& DocumentedSchemas() {
  static const Json& all = *new Json(Json::parse(R"([
      {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
      {"type": "object", "required": ["a"], "properties": {"a": {"type": "string", "nullable": true}}},
      {"type": "array", "items": {"type": "integer", "default": 1, "format": "int32", "maximum": 1.5}},
      {"additionalProperties": {"x-kubernetes-int-or-string": true}},
      {"additionalProperties": {"x-kubernetes-int-or-string": true,
                                "anyOf": [{"type": "integer"}, {"type": "string"}]}},
      {"items": {"type": "object", "x-kubernetes-embedded-resource": true}},
      {"items": {"type": "object", "x-kubernetes-embedded-resource": true,
                 "required": ["kind", "apiVersion"]}}])"));
  return all;
}

using DocumentedCrds = std::map<std::pair<std::string, std::string>, std::vector<Resource>>;

std::vector<const Resource*> RowsWith(std::vector<const Resource*> rows,
                                      const DocumentedCrds& crds) {
  for (const auto& [name, own] : crds) {
    for (const Resource& row : own) rows.push_back(&row);
  }
  return rows;
}

// By path; "v2" and "v2.pb" stand for Swagger's two forms.
OpenApiDocuments::BodyPtr DocumentAt(OpenApiDocuments& documents, const std::string& path) {
  return path == "v2"      ? documents.V2Json()
         : path == "v2.pb" ? documents.V2Protobuf()
                           : documents.V3(path);
}

std::vector<std::string> PathsOfDocuments(OpenApiDocuments& documents) {
  std::vector<std::string> paths = {"v2", "v2.pb"};
  const Json index = Json::parse(documents.V3Index()->Join());
  for (const auto& [path, url] : index["paths"].items()) paths.push_back(path);
  return paths;
}

TEST(OpenApiDocuments, EqualThoseBuiltFromNothingAndTheirHashesChangeExactlyWithThem) {
  std::mt19937 random(1);
  const std::vector<const Resource*> built_in = {
      FindResource("", "v1", "configmaps"), FindResource("networking.k8s.io", "v1", "ingresses")};
  std::map<std::pair<std::string, std::string>, DocumentedCrd> choices;
  DocumentedCrds crds;
  std::map<std::string, std::string> text_by_hash, hash_by_text;
  OpenApiDocuments documents = DocumentsOf(built_in);
  for (int round = 0; round < base::Rounds(300); ++round) {
    const std::pair<std::string, std::string> name = {
        random() % 3 == 0 ? "networking.k8s.io" : "a.example", random() % 2 == 0 ? "as" : "bs"};
    DocumentedCrd& crd = choices[name];
    if (random() % 3 == 0) {
      crd.schema = DocumentedSchemas()[random() % DocumentedSchemas().size()];
    } else {
      crd.has.at(random() % crd.has.size()) ^= true;
    }
    const std::vector<Resource> older =
        std::exchange(crds[name], random() % 10 == 0 ? std::vector<Resource>()
                                                     : crd.Rows(name.first, name.second));
    documents.SetResources(RowsWith(built_in, crds));
    OpenApiDocuments fresh = DocumentsOf(RowsWith(built_in, crds));
    ASSERT_EQ(documents.V3Index()->Join(), fresh.V3Index()->Join());
    for (const std::string& path : PathsOfDocuments(fresh)) {
      // Some documents miss some changes.
      if (random() % 12 >= (path.starts_with("v2") ? 1U : 8U)) continue;
      SCOPED_TRACE(path + " in round " + std::to_string(round));
      const OpenApiDocuments::BodyPtr body = DocumentAt(documents, path);
      const std::string text = body->Join();
      ASSERT_TRUE(text == DocumentAt(fresh, path)->Join());
      ASSERT_EQ(body->hash, DocumentAt(fresh, path)->hash);
      ASSERT_TRUE(text_by_hash.emplace(body->hash, text).first->second == text);
      ASSERT_EQ(hash_by_text.emplace(text, body->hash).first->second, body->hash);
    }
  }
}

TEST(OpenApiDocuments, BuildOnlyWhatHasChanged) {
  DocumentedCrd crd;
  DocumentedCrds crds = {{{"a.example", "as"}, crd.Rows("a.example", "as")},
                         {{"a.example", "bs"}, crd.Rows("a.example", "bs")}};
  OpenApiDocuments documents = DocumentsOf(RowsWith(BuiltInRows(), crds));
  const std::vector<std::string> paths = PathsOfDocuments(documents);
  EXPECT_EQ(documents.parts_built(), 0U);
  const auto parts_after = [&](DocumentedCrd::Choice choice) {
    const size_t before = documents.parts_built();
    crd.has.at(choice) = true;
    crds.begin()->second = crd.Rows("a.example", "as");
    documents.SetResources(RowsWith(BuiltInRows(), crds));
    for (const std::string& path : paths) DocumentAt(documents, path);
    return documents.parts_built() - before;
  };
  EXPECT_GT(parts_after(DocumentedCrd::kShortName), 100U);
  const OpenApiDocuments::BodyPtr first = documents.V2Protobuf();
  for (const auto choice : {DocumentedCrd::kLabel, DocumentedCrd::kColumn, DocumentedCrd::kDeleted})
    EXPECT_EQ(parts_after(choice), 0U);
  EXPECT_EQ(documents.V2Protobuf(), first);
  EXPECT_EQ(parts_after(DocumentedCrd::kSchema), 3U);  // one in each form
}

// Clients keep a document for as long as its hash is the same, also across an upgrade.
TEST(OpenApiDocuments, TheGeneratorDigestIsUpToDate) {
  DocumentedCrds crds;
  for (size_t i = 0; i < DocumentedSchemas().size(); ++i) {
    DocumentedCrd crd{.schema = DocumentedSchemas()[i]};
    crd.has.fill(i % 2 == 0);
    const std::string plural = "things" + std::to_string(i);
    crds[{"a.example", plural}] = crd.Rows("a.example", plural);
  }
  OpenApiDocuments documents = DocumentsOf(RowsWith(BuiltInRows(), crds));
  Fingerprint all;
  for (const std::string& path : PathsOfDocuments(documents)) {
    if (!path.starts_with("v2")) all.Add(documents.V3(path)->Join());
  }
  EXPECT_EQ(OpenApiDocuments::kGeneratorDigest, all.text()) << "update it in apidocs/document.cc";
}

}  // namespace
}  // namespace pintle::model
