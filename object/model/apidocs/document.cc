#include "object/model/apidocs/document.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "object/model/apidocs/fingerprint.h"
#include "object/model/apidocs/operations.h"
#include "object/model/apidocs/protobuf_document.h"
#include "object/model/apidocs/schema_json.h"
#include "object/model/document/json.h"
#include "object/model/document/json_write.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr char kResourceListType[] = "io.k8s.apimachinery.pkg.apis.meta.v1.APIResourceList";

using DocumentEntries = std::map<std::string_view, base::SharedBytes>;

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
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const Resource* resource : resources) {
    if (seen.emplace(resource->group, resource->version).second)
      all.push_back({{"group", resource->group}, {"version", resource->version}});
  }
  return all;
}

// All that AddResourcePaths and AddCustomSchemas read of a resource and that can differ between
// two of the same name. What else a built-in one has is in kGeneratorDigest.
std::string FingerprintOfResource(const Resource& resource, Dialect dialect) {
  Fingerprint all;
  all.Add(resource.group).Add(resource.version).Add(resource.plural);
  all.Add(resource.kind).Add(resource.ListKind()).Add(resource.namespaced ? "namespaced" : "");
  for (const Subresource& subresource : resource.subresources) all.Add(subresource.name);
  if (resource.crd == nullptr) return all.text();
  const PublishedSchema& schema = resource.crd->published.at(resource.shape.get());
  all.Add(dialect == Dialect::kSwagger2 ? schema.source_hash : schema.v3_hash);
  for (const FieldLabel& label : resource.field_labels) all.Add(label.path);
  return all.text();
}

// The built-in definitions that a v3 document of these resources refers to.
std::set<std::string> ReferencesOfResources(const std::vector<const Resource*>& resources,
                                            const Schema& schema) {
  std::set<std::string> names = {std::string(kPatchDefinition)};
  const auto collect = [&](const Definition* definition) {
    if (definition != nullptr) CollectReferences(*definition, names);
  };
  for (const char* kind : {"Status", "DeleteOptions", "WatchEvent"})
    collect(schema.FindByKind("", "v1", kind));
  collect(schema.Find(kResourceListType));
  for (const Resource* resource : resources) {
    collect(schema.Find(resource->definition));
    collect(schema.Find(ListDefinitionOf(*resource)));
    if (resource->shape != nullptr) {
      collect(schema.Find(kObjectMeta));
      collect(schema.Find(kListMeta));
    }
    for (const Subresource& subresource : resource->subresources)
      collect(schema.FindByKind(subresource.group, subresource.version, subresource.kind));
  }
  return names;
}

size_t SizeOfEntries(const DocumentEntries& entries) {
  size_t size = 0;
  for (const auto& [name, bytes] : entries) size += bytes->size();
  return size;
}

void AppendPiece(base::SharedBytes piece, OpenApiDocuments::Body& body) {
  body.size += piece->size();
  body.pieces.push_back(std::move(piece));
}

}  // namespace

const std::string_view OpenApiDocuments::kGeneratorDigest = "41A3F8E540E129F6FC6E451F5A9DDC70";

// Entries of a document's two maps, by name. In JSON, each begins with a comma.
struct OpenApiDocuments::Part {
  std::vector<std::pair<std::string, base::SharedBytes>> paths, definitions;
};

// Builds a document from its parts. An entry replaces an earlier one of the same name.
class OpenApiDocuments::Builder {
 public:
  Builder(OpenApiDocuments& owner, Form form, Document& document)
      : owner_(owner), form_(form), document_(document) {}

  void Add(const std::string& fingerprint,
           absl::FunctionRef<void(Json& paths, Json& definitions)> make) {
    std::shared_ptr<const Part>& part = parts_[fingerprint];
    const auto known = document_.parts.find(fingerprint);
    part = known != document_.parts.end() ? known->second : Encode(make);
    for (const auto& [name, bytes] : part->paths) paths_[name] = bytes;
    for (const auto& [name, bytes] : part->definitions) definitions_[name] = bytes;
  }

  void AddResources(const std::vector<const Resource*>& resources) {
    const Dialect dialect = form_ == Form::kV3 ? Dialect::kOpenApi3 : Dialect::kSwagger2;
    for (const Resource* resource : resources) {
      Add(FingerprintOfResource(*resource, dialect), [&](Json& paths, Json& definitions) {
        AddResourcePaths(*resource, owner_.schema_, dialect, paths);
        if (resource->shape != nullptr) AddCustomSchemas(*resource, dialect, definitions);
      });
    }
  }

  BodyPtr Finish() {
    const Json info = {{"title", "Kubernetes"}, {"version", owner_.version_}};
    if (form_ == Form::kV2Protobuf) {
      Append(EncodeSwaggerHead(info) + EncodeSwaggerPathsHead(SizeOfEntries(paths_)), paths_);
      Append(EncodeSwaggerDefinitionsHead(SizeOfEntries(definitions_)), definitions_);
    } else if (const std::string schemes = Dump(Json{{"BearerToken", BearerTokenScheme()}});
               form_ == Form::kV2Json) {
      Append(R"({"definitions":{)", definitions_);
      Append(StrCat(R"(},"info":)", Dump(info), R"(,"paths":{)"), paths_);
      Append(StrCat(R"(},"security":[{"BearerToken":[]}],"securityDefinitions":)", schemes,
                    R"(,"swagger":"2.0"})"));
    } else {
      Append(R"({"components":{"schemas":{)", definitions_);
      Append(StrCat(R"(},"securitySchemes":)", schemes, R"(},"info":)", Dump(info),
                    R"(,"openapi":"3.0.0","paths":{)"),
             paths_);
      Append("}}");
    }
    body_.hash = form_ == Form::kV3 ? document_.fingerprint : HashOfPieces();
    document_.parts = std::move(parts_);
    return document_.body = std::make_shared<const Body>(std::move(body_));
  }

 private:
  std::shared_ptr<const Part> Encode(absl::FunctionRef<void(Json&, Json&)> make) {
    Json paths = Json::object(), definitions = Json::object();
    make(paths, definitions);
    const auto encode = [this](const Json& map, auto as_protobuf, auto& entries) {
      for (const auto& [name, value] : map.items()) {
        entries.emplace_back(name,
                             form_ == Form::kV2Protobuf
                                 ? base::SharedBytes(as_protobuf(name, value))
                                 : base::SharedBytes::Join({",", Dump(name), ":", Dump(value)}));
      }
    };
    auto part = std::make_shared<Part>();
    encode(paths, EncodeSwaggerPath, part->paths);
    encode(definitions, EncodeSwaggerDefinition, part->definitions);
    ++owner_.parts_built_;
    return part;
  }

  void Append(std::string_view text, const DocumentEntries& entries = {}) {
    AppendPiece(base::SharedBytes(text), body_);
    size_t commas = form_ == Form::kV2Protobuf ? 0 : 1;
    for (const auto& [name, bytes] : entries)
      AppendPiece(bytes.Slice(bytes->substr(std::exchange(commas, 0))), body_);
  }

  std::string HashOfPieces() const {
    Fingerprint all;
    for (const base::SharedBytes& piece : body_.pieces) all.Add(*piece);
    return all.text();
  }

  OpenApiDocuments& owner_;
  const Form form_;
  Document& document_;
  Parts parts_;
  DocumentEntries paths_, definitions_;
  Body body_;
};

std::string OpenApiDocuments::Body::Join() const {
  std::string bytes;
  bytes.reserve(size);
  for (const base::SharedBytes& piece : pieces) bytes += *piece;
  return bytes;
}

void OpenApiDocuments::Document::SetFingerprint(std::string today) {
  if (today != fingerprint) body = nullptr;
  fingerprint = std::move(today);
}

OpenApiDocuments::OpenApiDocuments(const Schema& schema, std::string version)
    : schema_(schema), version_(std::move(version)) {}

void OpenApiDocuments::SetResources(const std::vector<const Resource*>& resources) {
  resources_ = resources;
  for (auto& [path, group] : v3_) group.resources.clear();
  Fingerprint v2, common;
  common.Add(kGeneratorDigest).Add(version_);
  for (const Resource* resource : resources) {
    const std::string path = GroupVersionPath(*resource);
    std::vector<const Resource*>& siblings = v3_[path].resources;
    if (resource->crd == nullptr && siblings.empty()) common.Add(path);
    siblings.push_back(resource);
    v2.Add(FingerprintOfResource(*resource, Dialect::kSwagger2));
  }
  v2_json_.SetFingerprint(v2.text());
  v2_protobuf_.SetFingerprint(v2.text());
  std::erase_if(v3_, [](const auto& each) { return each.second.resources.empty(); });
  for (auto& [path, group] : v3_) {
    std::set<std::string> parts;  // their order does not show in the document
    for (const Resource* resource : group.resources)
      parts.insert(FingerprintOfResource(*resource, Dialect::kOpenApi3));
    Fingerprint own = common;
    for (const std::string& part : parts) own.Add(part);
    group.document.SetFingerprint(own.text());
  }
}

OpenApiDocuments::BodyPtr OpenApiDocuments::V2Json() { return V2(Form::kV2Json, v2_json_); }

OpenApiDocuments::BodyPtr OpenApiDocuments::V2Protobuf() {
  return V2(Form::kV2Protobuf, v2_protobuf_);
}

OpenApiDocuments::BodyPtr OpenApiDocuments::V2(Form form, Document& document) {
  if (document.body != nullptr) return document.body;
  const Json group_versions = ServedGroupVersions(resources_);
  const auto add_definitions = [&](bool of_all_groups, Json& definitions) {
    for (const Definition* each : schema_.definitions()) {
      if (BelongsToAllGroups(*each) == of_all_groups)
        definitions[each->name] = DefinitionSchema(*each, Dialect::kSwagger2, group_versions);
    }
  };
  Builder builder(*this, form, document);
  builder.Add("built in", [&](Json& /*paths*/, Json& definitions) {
    definitions = ScalarSchemas(Dialect::kSwagger2);
    add_definitions(/*of_all_groups=*/false, definitions);
  });
  builder.Add(Fingerprint().Add(Dump(group_versions)).text(),
              [&](Json& /*paths*/, Json& definitions) {
                add_definitions(/*of_all_groups=*/true, definitions);
              });
  builder.AddResources(resources_);
  return builder.Finish();
}

OpenApiDocuments::BodyPtr OpenApiDocuments::V3Index() {
  std::string paths;
  for (const auto& [path, group] : v3_) {
    paths += paths.empty() ? "" : ",";
    AppendJsonString(path, paths);
    paths += R"(:{"serverRelativeURL":)";
    AppendJsonString(StrCat("/openapi/v3/", path, "?hash=", group.document.fingerprint), paths);
    paths += '}';
  }
  Body index{.pieces = {}, .hash = Fingerprint().Add(paths).text()};
  AppendPiece(base::SharedBytes::Join({R"({"paths":{)", paths, "}}"}), index);
  return std::make_shared<const Body>(std::move(index));
}

OpenApiDocuments::BodyPtr OpenApiDocuments::V3(std::string_view path) {
  const auto found = v3_.find(path);
  if (found == v3_.end()) return nullptr;
  GroupVersion& group = found->second;
  if (group.document.body != nullptr) return group.document.body;
  // Without other groups' CRDs, or every document would change with each of them.
  std::vector<const Resource*> related = resources_;
  std::erase_if(related, [](const Resource* each) { return each->crd != nullptr; });
  related.push_back(group.resources.front());
  const Json group_versions = ServedGroupVersions(related);
  const std::set<std::string> names = ReferencesOfResources(group.resources, schema_);
  Fingerprint built_in;
  for (const std::string& name : names) built_in.Add(name);
  Builder builder(*this, Form::kV3, group.document);
  builder.AddResources(group.resources);
  builder.Add(built_in.Add(Dump(group_versions)).text(), [&](Json& /*paths*/, Json& schemas) {
    const Json scalars = ScalarSchemas(Dialect::kOpenApi3);
    for (const std::string& name : names) {
      const Definition* definition = schema_.Find(name);
      schemas[name] = definition == nullptr
                          ? scalars[name]
                          : DefinitionSchema(*definition, Dialect::kOpenApi3, group_versions);
    }
    schemas[kResourceListType]["x-kubernetes-group-version-kind"] =
        Json::array({{{"group", ""}, {"version", "v1"}, {"kind", "APIResourceList"}}});
  });
  return builder.Finish();
}

}  // namespace pintle::model
