#include "tests/fuzz/kube_api/requests.h"

#include <fstream>
#include <utility>

#include "absl/strings/str_format.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube::fuzz {
namespace {

constexpr char kSamplesFile[] = "tests/fuzz/kube_api/samples.json";  // from the repository's root
constexpr const char* kSubresources[] = {"status",   "scale",    "eviction", "binding", "token",
                                         "finalize", "approval", "exec",     "log"};
constexpr const char* kParameters[] = {"dryRun",
                                       "fieldManager",
                                       "fieldValidation",
                                       "force",
                                       "labelSelector",
                                       "fieldSelector",
                                       "limit",
                                       "continue",
                                       "resourceVersion",
                                       "resourceVersionMatch",
                                       "watch",
                                       "sendInitialEvents",
                                       "allowWatchBookmarks",
                                       "timeoutSeconds",
                                       "gracePeriodSeconds",
                                       "propagationPolicy",
                                       "orphanDependents",
                                       "pretty",
                                       "includeObject",
                                       "command"};
constexpr const char* kAccepted[] = {
    "application/yaml",
    "application/vnd.kubernetes.protobuf",
    "application/json;as=Table;g=meta.k8s.io;v=v1",
    "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"};
constexpr const char* kHeaders[] = {"accept", "user-agent", "impersonate-user", "impersonate-group",
                                    "authorization"};
constexpr const char* kPages[] = {"/api",    "/apis",    "/apis/example.com/v1",
                                  "/readyz", "/version", "/openapi/v3/apis/example.com/v1"};

std::string CollectionOf(const Resource& row) {
  return StrCat(row.group.empty() ? "/api/" : "/apis/", row.group_version(),
                row.namespaced ? "/namespaces/default/" : "/", row.plural);
}

Sample SampleOf(Json object) {
  if (!object.contains("metadata")) object["metadata"]["name"] = "x";
  for (const Resource& row : AllResources()) {
    if (object["kind"] == row.kind && object["apiVersion"] == row.group_version())
      return {CollectionOf(row), object};
  }
  return {"/apis/example.com/v1/namespaces/default/widgets", object};
}

// Of any resource in any version: the sample of its kind, or an empty object.
Sample AnySample(Choices& choices) {
  if (!choices.OneIn(3)) return choices.Of(Samples());
  const Resource& row = choices.Of(AllResources());
  Sample sample{CollectionOf(row), {{"kind", row.kind}, {"metadata", {{"name", "x"}}}}};
  for (const Sample& each : Samples()) {
    if (each.object["kind"] == row.kind) sample.object = each.object;
  }
  sample.object["apiVersion"] = row.group_version();
  return sample;
}

Json BodyFor(std::string_view subresource, Json object) {
  constexpr std::pair<std::string_view, const char*> kBodies[] = {
      {"scale", R"({"apiVersion":"autoscaling/v1","kind":"Scale","spec":{"replicas":2}})"},
      {"eviction", R"({"apiVersion":"policy/v1","kind":"Eviction","deleteOptions":{}})"},
      {"binding", R"({"apiVersion":"v1","kind":"Binding","target":{"name":"x"}})"},
      {"token", R"({"apiVersion":"authentication.k8s.io/v1","kind":"TokenRequest","spec":{}})"}};
  for (const auto& [name, text] : kBodies) {
    if (name == subresource) return SampleOf(Json::parse(text)).object;
  }
  return object;
}

std::string Escaped(std::string_view text) {
  std::string escaped;
  for (const char c : text)
    absl::StrAppendFormat(&escaped, "%%%02x", static_cast<unsigned char>(c));
  return escaped;
}

Json AnyJsonPatch(Choices& choices, const Json& object) {
  constexpr const char* kOperations[] = {"add", "replace", "remove", "copy", "move", "test"};
  Json patch = Json::array();
  for (size_t i = 1 + choices.Below(4); i > 0; --i) {
    patch.push_back({{"op", choices.Of(kOperations)},
                     {"path", AnyPointer(choices, object)},
                     {"from", AnyPointer(choices, object)},
                     {"value", AnyValue(choices)}});
  }
  return patch;
}

void SetBody(Choices& choices, Json object, net::HttpRequest& request) {
  constexpr std::string_view kEncodings[] = {kJsonType, kYamlType, kProtobufType};
  constexpr std::string_view kPatches[] = {
      "application/merge-patch+json", "application/strategic-merge-patch+json",
      "application/apply-patch+yaml", "application/json-patch+json"};
  const std::string_view type =
      request.method == "PATCH" ? choices.Of(kPatches) : choices.Of(kEncodings);
  const Definition* definition =
      BuiltInSchema().FindByKind(StringAt(object, {"apiVersion"}), StringAt(object, {"kind"}));
  if (request.method == "DELETE")
    definition = BuiltInSchema().Find("io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions");
  for (size_t i = choices.Below(6); i > 0; --i) Edit(choices, definition, object);
  request.body = Dump(Contains(type, "/json-patch") ? AnyJsonPatch(choices, object) : object);
  if (type == kProtobufType)
    request.body = EncodeProtobuf(BuiltInSchema(), request.body).value_or(request.body);
  if (Contains(type, "apply")) request.query += "&fieldManager=m";
  if (choices.OneIn(20))
    request.body.insert(choices.Below(256) * request.body.size() / 256, choices.Text());
  request.headers.Add("content-type", std::string(type));
}

}  // namespace

const std::vector<Sample>& Samples() {
  static const std::vector<Sample> samples = [] {
    std::vector<Sample> all;
    for (const Json& object : Json::parse(std::ifstream(kSamplesFile)))
      all.push_back(SampleOf(object));
    return all;
  }();
  return samples;
}

net::HttpRequest AnyRequest(Choices& choices) {
  constexpr const char* kMethods[] = {"PATCH", "PUT", "POST", "PATCH", "GET", "POST", "DELETE"};
  Sample sample = AnySample(choices);
  net::HttpRequest request;
  request.method = choices.Of(kMethods);
  const std::string_view subresource = choices.OneIn(4) ? choices.Of(kSubresources) : "";
  const bool reads_or_deletes = request.method == "GET" || request.method == "DELETE";
  const bool of_collection =
      subresource.empty() && (reads_or_deletes ? choices.OneIn(2) : request.method == "POST");
  request.path = sample.collection;
  if (!of_collection)
    StrAppend(&request.path, "/", StringAt(sample.object, {"metadata", "name"}),
              subresource.empty() ? "" : "/", subresource);
  if (of_collection && choices.OneIn(2)) sample.object["metadata"]["name"] = "y";
  if (choices.OneIn(40)) request.path = choices.Of(kPages);
  if (choices.OneIn(40)) StrAppend(&request.path, "/", choices.Text());
  while (choices.OneIn(4)) {
    const char* name = choices.Of(kParameters);
    StrAppend(&request.query, "&", name, "=", Escaped(choices.Text()));
  }
  if (choices.OneIn(3)) request.headers.Add("accept", choices.Of(kAccepted));
  if (choices.OneIn(20)) {
    const char* name = choices.Of(kHeaders);
    request.headers.Add(name, choices.Text());
  }
  if (request.method != "GET")
    SetBody(choices,
            request.method == "DELETE" ? Json::object()
                                       : BodyFor(subresource, std::move(sample.object)),
            request);
  return request;
}

}  // namespace pintle::server::kube::fuzz
