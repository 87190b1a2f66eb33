// Client generators make method names of the operation IDs, and arguments of the parameters, so
// both are upstream's.
#include "object/model/apidocs/operations.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "object/model/document/json.h"
#include "object/text.h"

namespace pintle::model {
namespace {

struct Parameter {
  const char* name;
  const char* type;
  const char* description;
};
using Parameters = std::span<const Parameter>;

constexpr Parameter kPretty = {"pretty", "string", "If true, the response is pretty-printed."};
constexpr Parameter kDryRun = {
    "dryRun", "string",
    "If All, process the request without persisting it. Other values are rejected."};
constexpr Parameter kWriteParameters[] = {
    kDryRun,
    {"fieldManager", "string",
     "Name of the field manager making the change, at most 128 characters."},
    {"fieldValidation", "string",
     "Handling of unknown and duplicate fields: Ignore, Warn (the default) or Strict."}};
constexpr Parameter kPatchParameters[] = {
    {"force", "boolean",
     "Apply patches only: take ownership of fields that conflict with other field managers."}};
constexpr Parameter kListParameters[] = {
    {"continue", "string", "Continue token from the previous page of a paginated list."},
    {"fieldSelector", "string", "Selector that restricts the result by fields."},
    {"labelSelector", "string", "Selector that restricts the result by labels."},
    {"limit", "integer", "Maximum number of objects in the response."},
    {"resourceVersion", "string", "Resource version to read at, or to start watching from."},
    {"resourceVersionMatch", "string", "How resourceVersion is applied: Exact or NotOlderThan."},
    {"sendInitialEvents", "boolean", "Watches only: begin with an event for each object."},
    {"timeoutSeconds", "integer", "Timeout of the list or watch, in seconds."}};
constexpr Parameter kWatchParameters[] = {
    {"allowWatchBookmarks", "boolean", "Watches only: allow BOOKMARK events."},
    {"watch", "boolean", "Stream changes instead of returning a list."}};
constexpr Parameter kDeleteParameters[] = {
    kDryRun,
    {"gracePeriodSeconds", "integer",
     "Grace period before the object is deleted, in seconds; 0 deletes it immediately."},
    {"ignoreStoreReadErrorWithClusterBreakingPotential", "boolean",
     "Delete an object that cannot be read, without regard to its finalizers."},
    {"orphanDependents", "boolean", "Deprecated; use propagationPolicy."},
    {"propagationPolicy", "string",
     "Garbage collection policy for dependents: Orphan, Background or Foreground."}};
constexpr Parameter kContainer = {"container", "string",
                                  "The container; optional if there is one."};
constexpr Parameter kLogParameters[] = {
    kContainer,
    {"follow", "boolean", "Stream the log as it grows."},
    {"insecureSkipTLSVerifyBackend", "boolean", "Do not verify the kubelet's certificate."},
    {"limitBytes", "integer", "Maximum size of the response."},
    {"previous", "boolean", "Return the log of the container's previous run."},
    {"sinceSeconds", "integer", "Return only lines that are at most this old."},
    {"tailLines", "integer", "Return only this many lines, from the end."},
    {"timestamps", "boolean", "Begin each line with its time."}};
// An attach has all but the first.
constexpr Parameter kExecParameters[] = {{"command", "string", "One word of the command line."},
                                         kContainer,
                                         {"stderr", "boolean", "Connect standard error."},
                                         {"stdin", "boolean", "Connect standard input."},
                                         {"stdout", "boolean", "Connect standard output."},
                                         {"tty", "boolean", "Allocate a terminal."}};
constexpr Parameter kPortForwardParameters[] = {{"ports", "integer", "The ports to forward."}};
constexpr Parameter kProxyParameters[] = {{"path", "string", "The path to request."}};

constexpr char kStatusDefinition[] = "io.k8s.apimachinery.pkg.apis.meta.v1.Status";
constexpr char kDeleteOptionsDefinition[] = "io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions";

struct DocumentedVerb {
  std::string_view verb;    // as in discovery
  const char* method;       // in lower case
  const char* action;       // x-kubernetes-action
  const char* id;           // the first word of the operation ID
  const char* description;  // followed by the kind
};
constexpr DocumentedVerb kListVerb = {"list", "get", "list", "list", "Lists or watches objects"};
constexpr DocumentedVerb kCreateVerb = {"create", "post", "post", "create", "Creates an object"};
constexpr DocumentedVerb kDeleteCollectionVerb = {"deletecollection", "delete", "deletecollection",
                                                  "delete", "Deletes objects"};
constexpr DocumentedVerb kItemVerbs[] = {
    {"get", "get", "get", "read", "Reads an object"},
    {"update", "put", "put", "replace", "Replaces an object"},
    {"patch", "patch", "patch", "patch", "Patches an object"},
    {"delete", "delete", "delete", "delete", "Deletes an object"}};

// "flowcontrol.apiserver" gives "FlowcontrolApiserver".
std::string UpperCamelCase(std::string_view text) {
  std::string word;
  bool starts_word = true;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_kept = word.empty() ? absl::ascii_isalpha(byte) : absl::ascii_isalnum(byte);
    if (is_kept) word += starts_word ? absl::ascii_toupper(byte) : c;
    starts_word = !is_kept;
  }
  return word;
}

std::string GroupWord(std::string_view group) {
  if (group.ends_with(".k8s.io")) group.remove_suffix(std::string_view(".k8s.io").size());
  return group.empty() ? "Core" : UpperCamelCase(group);
}

// What a path exchanges.
struct Exchanged {
  std::string group, version, kind;
  std::string definition;  // empty: plain text
  std::string id;          // the end of the operation IDs: "NamespacedPodStatus"
};

class PathWriter {
 public:
  PathWriter(const Resource& resource, const Schema& schema, Dialect dialect, Json& paths)
      : resource_(resource),
        schema_(schema),
        dialect_(dialect),
        paths_(paths),
        own_{resource.group, resource.version, resource.kind, resource.definition,
             (resource.namespaced ? "Namespaced" : "") + resource.kind} {}

  void Write();

 private:
  Json QueryParameter(const Parameter& parameter) const;
  void AddParameters(Json& owner, Parameters parameters) const;
  // The entry of a path, with the parameters that its template names.
  Json& PathItem(const std::string& path);
  Json NewOperation(const Exchanged& what, const char* action, std::string_view verb,
                    const std::string& description) const;
  void AddBody(Json& operation, std::string_view definition, bool is_required) const;
  void AddResponses(Json& operation, const std::string& definition,
                    std::initializer_list<const char*> codes) const;
  void WriteVerb(const std::string& path, const std::vector<std::string>& served,
                 const DocumentedVerb& verb, Exchanged what);
  void WriteConnect(const std::string& path, const Exchanged& what,
                    std::initializer_list<const char*> methods, Parameters parameters);
  void WriteSubresource(const std::string& path, const Subresource& subresource);

  const Resource& resource_;
  const Schema& schema_;
  const Dialect dialect_;
  Json& paths_;
  const Exchanged own_;
};

Json PathWriter::QueryParameter(const Parameter& parameter) const {
  Json json = {{"name", parameter.name}, {"in", "query"}, {"description", parameter.description}};
  Json& typed = dialect_ == Dialect::kSwagger2 ? json : json["schema"];
  typed["type"] = parameter.type;
  typed["uniqueItems"] = true;
  return json;
}

void PathWriter::AddParameters(Json& owner, Parameters parameters) const {
  for (const Parameter& each : parameters) owner["parameters"].push_back(QueryParameter(each));
}

Json& PathWriter::PathItem(const std::string& path) {
  static constexpr Parameter kInPath[] = {{"name", "string", "Name of the object."},
                                          {"namespace", "string", "Namespace of the object."},
                                          {"path", "string", "The path to request."}};
  Json& item = paths_[path];
  if (!item.is_null()) return item;
  item["parameters"] = Json::array();
  for (const Parameter& each : kInPath) {
    if (!Contains(path, StrCat("{", each.name, "}"))) continue;
    Json parameter = QueryParameter(each);
    parameter["in"] = "path";
    parameter["required"] = true;
    item["parameters"].push_back(std::move(parameter));
  }
  return item;
}

Json PathWriter::NewOperation(const Exchanged& what, const char* action, std::string_view verb,
                              const std::string& description) const {
  std::string group = GroupWord(resource_.group);
  const std::string id = StrCat(verb, group, UpperCamelCase(resource_.version), what.id);
  if (!group.empty()) group[0] = absl::ascii_tolower(static_cast<unsigned char>(group[0]));
  Json operation = {{"description", description},
                    {"operationId", id},
                    {"tags", Json::array({group + "_" + resource_.version})},
                    {"x-kubernetes-action", action},
                    {"x-kubernetes-group-version-kind",
                     {{"group", what.group}, {"version", what.version}, {"kind", what.kind}}}};
  if (dialect_ == Dialect::kSwagger2) {
    operation["consumes"] = Json::array({"*/*"});
    operation["schemes"] = Json::array({"https"});
  }
  return operation;
}

void PathWriter::AddBody(Json& operation, std::string_view definition, bool is_required) const {
  std::vector<std::string> types = {"*/*"};
  if (definition == kPatchDefinition) {
    types = {"application/json-patch+json", "application/merge-patch+json",
             "application/apply-patch+yaml"};
    // kubectl apply chooses its kind of patch by this list.
    if (resource_.crd == nullptr)
      types.insert(types.begin() + 2, "application/strategic-merge-patch+json");
  }
  const Json schema = SchemaReference(definition, dialect_);
  Json body = Json::object();
  if (is_required) body["required"] = true;
  if (dialect_ == Dialect::kSwagger2) {
    operation["consumes"] = types;
    body.update({{"name", "body"}, {"in", "body"}, {"schema", schema}});
    operation["parameters"].push_back(std::move(body));
    return;
  }
  for (const std::string& type : types) body["content"][type]["schema"] = schema;
  operation["requestBody"] = std::move(body);
}

void PathWriter::AddResponses(Json& operation, const std::string& definition,
                              std::initializer_list<const char*> codes) const {
  const Json schema =
      definition.empty() ? Json{{"type", "string"}} : SchemaReference(definition, dialect_);
  const char* type = definition.empty() ? "*/*" : "application/json";
  if (dialect_ == Dialect::kSwagger2) operation["produces"] = Json::array({type});
  for (const std::string_view code : codes) {
    Json& response = operation["responses"][std::string(code)];
    response["description"] = code == "200" ? "OK" : code == "201" ? "Created" : "Accepted";
    (dialect_ == Dialect::kSwagger2 ? response : response["content"][type])["schema"] = schema;
  }
  operation["responses"]["401"]["description"] = "Unauthorized";
}

void PathWriter::WriteVerb(const std::string& path, const std::vector<std::string>& served,
                           const DocumentedVerb& verb, Exchanged what) {
  if (std::ranges::find(served, verb.verb) == served.end()) return;
  if (verb.verb == "deletecollection") what.id.insert(0, "Collection");
  Json operation =
      NewOperation(what, verb.action, verb.id, StrCat(verb.description, " of kind ", what.kind));
  if (verb.verb == "get") {
    AddResponses(operation, what.definition, {"200"});
  } else if (verb.verb == "list") {
    AddParameters(operation, kListParameters);
    AddParameters(operation, kWatchParameters);
    AddResponses(operation, ListDefinitionOf(resource_), {"200"});
  } else if (verb.verb == "deletecollection") {
    AddParameters(operation, kListParameters);
    AddResponses(operation, kStatusDefinition, {"200"});
  } else if (verb.verb == "delete") {
    AddResponses(operation, resource_.answers_deleted ? what.definition : kStatusDefinition,
                 {"200", "202"});
  } else {
    AddParameters(operation, kWriteParameters);
    if (verb.verb == "patch") AddParameters(operation, kPatchParameters);
    AddBody(operation, verb.verb == "patch" ? kPatchDefinition : what.definition, true);
    AddResponses(operation, what.definition, {"200", "201"});
    if (verb.verb == "create") AddResponses(operation, what.definition, {"202"});
  }
  if (verb.verb.starts_with("delete")) {
    AddParameters(operation, kDeleteParameters);
    AddBody(operation, kDeleteOptionsDefinition, false);
  }
  const bool is_new = !paths_.contains(path);
  Json& item = PathItem(path);
  if (is_new) AddParameters(item, {&kPretty, 1});
  item[verb.method] = std::move(operation);
}

void PathWriter::WriteConnect(const std::string& path, const Exchanged& what,
                              std::initializer_list<const char*> methods, Parameters parameters) {
  Json& item = PathItem(path);
  AddParameters(item, parameters);
  for (const char* method : methods) {
    Exchanged named = what;
    named.id.insert(0, UpperCamelCase(method));
    item[method] = NewOperation(named, "connect", "connect", "Connects to a " + resource_.kind);
    AddResponses(item[method], "", {"200"});
  }
}

void PathWriter::WriteSubresource(const std::string& path, const Subresource& subresource) {
  using enum SubresourceHandler;
  Exchanged what = own_;
  what.id += UpperCamelCase(subresource.name);
  if (!subresource.kind.empty()) {
    const Definition* definition =
        schema_.FindByKind(subresource.group, subresource.version, subresource.kind);
    PINTLE_CHECK(definition != nullptr, "a subresource exchanges an unknown kind");
    what = {subresource.group, subresource.version, subresource.kind, definition->name, what.id};
  }
  const SubresourceHandler handler = subresource.handler;
  if (handler == kProxy) {
    const auto methods = {"get", "post", "put", "patch", "delete", "head", "options"};
    WriteConnect(path, what, methods, kProxyParameters);
    what.id += "WithPath";
    return WriteConnect(path + "/{path}", what, methods, kProxyParameters);
  }
  if (IsPodStream(handler)) {
    return WriteConnect(path, what, {"get", "post"},
                        handler == kPortForward
                            ? Parameters(kPortForwardParameters)
                            : Parameters(kExecParameters).subspan(handler == kAttach ? 1 : 0));
  }
  if (handler == kLog) what.definition.clear();
  WriteVerb(path, subresource.verbs, kCreateVerb, what);
  for (const DocumentedVerb& verb : kItemVerbs) WriteVerb(path, subresource.verbs, verb, what);
  if (handler == kLog) AddParameters(PathItem(path), kLogParameters);
}

void PathWriter::Write() {
  const std::string base = "/" + GroupVersionPath(resource_) + "/";
  const std::string collection =
      base + (resource_.namespaced ? "namespaces/{namespace}/" : "") + resource_.plural;
  for (const DocumentedVerb& verb : {kListVerb, kCreateVerb, kDeleteCollectionVerb})
    WriteVerb(collection, resource_.verbs, verb, own_);
  if (resource_.namespaced) {
    Exchanged all = own_;
    all.id = resource_.kind + "ForAllNamespaces";
    WriteVerb(base + resource_.plural, resource_.verbs, kListVerb, std::move(all));
  }
  for (const DocumentedVerb& verb : kItemVerbs)
    WriteVerb(collection + "/{name}", resource_.verbs, verb, own_);
  for (const Subresource& subresource : resource_.subresources)
    WriteSubresource(collection + "/{name}/" + subresource.name, subresource);
}

}  // namespace

std::string GroupVersionPath(const Resource& resource) {
  return (resource.group.empty() ? "api/" : "apis/") + resource.group_version();
}

void AddResourcePaths(const Resource& resource, const Schema& schema, Dialect dialect,
                      Json& paths) {
  PathWriter(resource, schema, dialect, paths).Write();
}

}  // namespace pintle::model
