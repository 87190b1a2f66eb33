#include "object/model/apidocs/document.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "object/model/apidocs/operations.h"
#include "object/model/apidocs/protobuf_document.h"
#include "object/model/apidocs/schema_json.h"
#include "object/model/document/json.h"
#include "object/model/document/json_write.h"
#include "object/model/kinds/structural/custom_shape.h"

namespace pintle::model {
namespace {

constexpr char kResourceListType[] = "io.k8s.apimachinery.pkg.apis.meta.v1.APIResourceList";

// Tells one text from another; nothing hangs on its strength.
std::string HashOf(std::string_view bytes) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  std::string text;
  for (uint64_t hash : {uint64_t{0xcbf29ce484222325}, uint64_t{0x84222325cbf29ce4}}) {
    for (const char c : bytes) {
      hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
      hash ^= hash >> 29;
    }
    for (int shift = 60; shift >= 0; shift -= 4) text.push_back(kDigits[(hash >> shift) & 15]);
  }
  return text;
}

OpenApiDocuments::Body MakeBody(std::string bytes) {
  OpenApiDocuments::Body body;
  body.hash = HashOf(bytes);
  body.bytes = std::move(bytes);
  return body;
}

Json DocumentInfo(const std::string& version) {
  return {{"title", "Kubernetes"}, {"version", version}};
}

// A generated client sends no token without it.
Json BearerTokenScheme() {
  return {{"description", "A bearer token"},
          {"type", "apiKey"},
          {"name", "authorization"},
          {"in", "header"}};
}

// [{group,version}…] of what is served, each once.
Json ServedGroupVersions(const std::vector<const Resource*>& resources) {
  Json all = Json::array();
  for (const Resource* resource : resources) {
    const Json one = {{"group", resource->group}, {"version", resource->version}};
    if (std::find(all.begin(), all.end(), one) == all.end()) all.push_back(one);
  }
  return all;
}

}  // namespace

OpenApiDocuments::OpenApiDocuments(std::vector<const Resource*> resources, const Schema& schema,
                                   std::string version)
    : resources_(std::move(resources)), schema_(schema), version_(std::move(version)) {}

Json OpenApiDocuments::MakeV2() const {
  Json document = {{"swagger", "2.0"}, {"info", DocumentInfo(version_)}};
  document["securityDefinitions"]["BearerToken"] = BearerTokenScheme();
  document["security"] = Json::array({Json{{"BearerToken", Json::array()}}});
  const Json group_versions = ServedGroupVersions(resources_);
  Json& definitions = document["definitions"] = ScalarSchemas(Dialect::kSwagger2);
  for (const Definition* definition : schema_.definitions()) {
    definitions[definition->name] =
        DefinitionSchema(*definition, Dialect::kSwagger2, group_versions);
  }
  Json& paths = document["paths"] = Json::object();
  for (const Resource* resource : resources_) {
    AddResourcePaths(*resource, schema_, Dialect::kSwagger2, paths);
    if (resource->shape != nullptr) AddCustomSchemas(*resource, Dialect::kSwagger2, definitions);
  }
  return document;
}

const OpenApiDocuments::Body& OpenApiDocuments::V2Json() {
  const std::lock_guard lock(mutex_);
  if (v2_json_.bytes.empty()) v2_json_ = MakeBody(Dump(MakeV2()));
  return v2_json_;
}

const OpenApiDocuments::Body& OpenApiDocuments::V2Protobuf() {
  const std::lock_guard lock(mutex_);
  if (v2_protobuf_.bytes.empty()) v2_protobuf_ = MakeBody(EncodeSwagger(MakeV2()));
  return v2_protobuf_;
}

Json OpenApiDocuments::MakeV3(const std::string& group_version_path) const {
  Json document = {{"openapi", "3.0.0"}, {"info", DocumentInfo(version_)}};
  document["components"]["securitySchemes"]["BearerToken"] = BearerTokenScheme();
  Json& paths = document["paths"] = Json::object();
  std::set<std::string> names = {std::string(kPatchDefinition)};
  const auto collect = [&](const Definition* definition) {
    if (definition != nullptr) CollectReferences(*definition, names);
  };
  collect(schema_.FindByKind("", "v1", "Status"));
  collect(schema_.FindByKind("", "v1", "DeleteOptions"));
  collect(schema_.FindByKind("", "v1", "WatchEvent"));
  collect(schema_.Find(kResourceListType));
  Json& schemas = document["components"]["schemas"] = Json::object();
  for (const Resource* resource : resources_) {
    if (GroupVersionPath(*resource) != group_version_path) continue;
    AddResourcePaths(*resource, schema_, Dialect::kOpenApi3, paths);
    collect(schema_.Find(resource->definition));
    collect(schema_.Find(ListDefinitionOf(*resource)));
    if (resource->shape != nullptr) {
      AddCustomSchemas(*resource, Dialect::kOpenApi3, schemas);
      collect(schema_.Find(kObjectMeta));
      collect(schema_.Find(kListMeta));
    }
    for (const Subresource& subresource : resource->subresources) {
      collect(schema_.FindByKind(subresource.group, subresource.version, subresource.kind));
    }
  }
  // Without other groups' CRDs, or every document would change with each of them.
  std::vector<const Resource*> related = resources_;
  std::erase_if(related, [&](const Resource* each) {
    return each->crd != nullptr && GroupVersionPath(*each) != group_version_path;
  });
  const Json group_versions = ServedGroupVersions(related);
  const Json scalars = ScalarSchemas(Dialect::kOpenApi3);
  for (const std::string& name : names) {
    const Definition* definition = schema_.Find(name);
    schemas[name] = definition == nullptr
                        ? scalars[name]
                        : DefinitionSchema(*definition, Dialect::kOpenApi3, group_versions);
  }
  schemas[kResourceListType]["x-kubernetes-group-version-kind"] =
      Json::array({{{"group", ""}, {"version", "v1"}, {"kind", "APIResourceList"}}});
  return document;
}

void OpenApiDocuments::ListGroupVersions() {
  if (!v3_.empty()) return;
  for (const Resource* resource : resources_) {
    std::string& sources = v3_[GroupVersionPath(*resource)].sources;
    if (resource->crd != nullptr)
      sources += resource->crd->identity + (resource->crd->is_terminating ? "-" : "+");
  }
}

void OpenApiDocuments::Reuse(OpenApiDocuments& older) {
  const std::scoped_lock lock(mutex_, older.mutex_);
  ListGroupVersions();
  for (auto& [path, group] : v3_) {
    const auto known = older.v3_.find(path);
    if (group.body == nullptr && known != older.v3_.end() && known->second.sources == group.sources)
      group.body = known->second.body;
  }
}

const OpenApiDocuments::Body& OpenApiDocuments::V3Of(const std::string& path, GroupVersion& group) {
  if (group.body == nullptr)
    group.body = std::make_shared<const Body>(MakeBody(Dump(MakeV3(path))));
  return *group.body;
}

const OpenApiDocuments::Body& OpenApiDocuments::V3Index() {
  const std::lock_guard lock(mutex_);
  if (!v3_index_.bytes.empty()) return v3_index_;
  ListGroupVersions();
  Json index = {{"paths", Json::object()}};
  for (auto& [path, group] : v3_)
    index["paths"][path]["serverRelativeURL"] =
        "/openapi/v3/" + path + "?hash=" + V3Of(path, group).hash;
  v3_index_ = MakeBody(Dump(index));
  return v3_index_;
}

const OpenApiDocuments::Body* OpenApiDocuments::V3(std::string_view path) {
  const std::lock_guard lock(mutex_);
  ListGroupVersions();
  const auto found = v3_.find(path);
  return found == v3_.end() ? nullptr : &V3Of(found->first, found->second);
}

}  // namespace pintle::model
