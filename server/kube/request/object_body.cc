#include "server/kube/request/object_body.h"

#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxWarnings = 32;  // of one answer: headers are limited on the other side too

StatusError CannotBeHandled(const ExpectedType& type, std::string_view why) {
  return BadRequest(StrCat(type.kind, " in version ", Quoted(type.version),
                           " cannot be handled as a ", type.kind, ": ", why));
}

Result<Done> CheckType(const ExpectedType& type, Json& body) {
  for (const char* name : {"kind", "apiVersion"}) {
    // A built-in kind gets what is missing from the path, and null counts as missing.
    const auto given = body.find(name);
    if (given != body.end() && !given->is_string() && (!given->is_null() || type.shape != nullptr))
      return BadRequest(StrCat("the object provided is unrecognized (must be of type ", type.kind,
                               "): couldn't get version/kind; json parse error: ",
                               "json: cannot unmarshal into Go struct field .", name,
                               " of type string"));
  }
  const std::string kind = StringAt(body, {"kind"});
  const std::string api_version = StringAt(body, {"apiVersion"});
  if (!kind.empty() && kind != type.kind && type.shape != nullptr) {
    FieldErrors errors;
    AddInvalid(errors, "kind", kind, StrCat("must be ", type.kind));
    return InvalidKind(type.group, kind, StringAt(body, {"metadata", "name"}), errors);
  }
  if (!kind.empty() && kind != type.kind) {
    const size_t slash = api_version.find('/');
    const std::string version =
        slash == std::string::npos ? api_version : api_version.substr(slash + 1);
    return BadRequest(StrCat(kind, " in version ", Quoted(version.empty() ? type.version : version),
                             " cannot be handled as a ", type.kind, ": converting (", kind,
                             ") to (", type.kind, "): unknown conversion"));
  }
  if (!api_version.empty() && api_version != type.group_version() &&
      api_version != StrCat(type.group, "/", type.version))
    return BadRequest(StrCat("the API version in the data (", api_version,
                             ") does not match the expected API version (", type.group_version(),
                             ")"));
  body["kind"] = type.kind;
  body["apiVersion"] = type.group_version();
  return Done{};
}

void AddUnknownField(StrictProblems& problems, std::string_view path) {
  if (problems.messages.size() < kMaxStrictProblems)
    problems.messages.push_back(StrCat("unknown field ", Quoted(path)));
}

// Metadata is typed as everybody's; the rest is the definition's to describe.
Result<Done> DecodeCustom(const ExpectedType& type, Json& body, StrictProblems& problems) {
  if (const auto metadata = body.find("metadata"); metadata != body.end()) {
    Json outer = {{"metadata", std::move(*metadata)}};
    const Definition* everybody = BuiltInSchema().FindByKind("", "v1", "ConfigMap");
    if (absl::Status status = DecodeObject(*everybody, outer, &problems); !status.ok())
      return CannotBeHandled(type, std::string(status.message()));
    body["metadata"] = outer.value("metadata", Json::object());
  }
  const PruneReport report = PruneCustomObject(type.shape->schema(), body, type.nulls);
  if (!report.error.empty()) return CannotBeHandled(type, report.error);
  for (const std::string& path : report.unknown) AddUnknownField(problems, path);
  // managedFields mirror each field this much deeper, and the stored object must stay readable.
  constexpr int kManagedFieldsDepth = 6;
  for (const auto& [name, value] : body.items()) {
    if (name != "metadata" && MeasureJson(value).depth + kManagedFieldsDepth > kMaxJsonDepth)
      return CannotBeHandled(type, "exceeded max depth");
  }
  return Done{};
}

// Unless `is_exact`, it may count too many.
size_t CountListedObjects(const Json& value, bool is_exact) {
  if (const auto frozen = FrozenOf(value); frozen && !is_exact) return frozen->values();
  size_t count = 0;
  if (const auto* members = value.get_ptr<const Json::object_t*>()) {
    for (const auto& [name, each] : *members) {
      if (each.is_structured()) count += CountListedObjects(each, is_exact);
    }
  } else if (const auto* items = value.get_ptr<const Json::array_t*>()) {
    for (const Json& each : *items) {
      if (each.is_structured()) count += CountListedObjects(each, is_exact) + 1;
    }
  }
  return count;
}

}  // namespace

ExpectedType TypeOf(const Resource& resource, const Schema& schema) {
  const Definition* definition = resource.shape == nullptr ? schema.Find(resource.definition)
                                                           : resource.shape->merge_definition();
  return {resource.group, resource.version,     resource.kind,
          definition,     resource.shape.get(), resource.decode_annotations};
}

ExpectedType BodyTypeOf(const RequestInfo& info) {
  const Subresource* sub = info.subresource;
  if (sub == nullptr || sub->kind.empty()) return TypeOf(*info.resource, BuiltInSchema());
  return {sub->group, sub->version, sub->kind,
          BuiltInSchema().FindByKind(sub->group, sub->version, sub->kind)};
}

Result<Json> DecodeAs(const ExpectedType& type, Json body, FieldValidation validation,
                      StrictProblems problems, std::vector<std::string>& warnings,
                      std::string_view text) {
  if (!body.is_object())
    return BadRequest(StrCat("the object provided is unrecognized (must be of type ", type.kind,
                             "): couldn't get version/kind; json parse error: json: cannot "
                             "unmarshal into Go value of type struct"));
  KUBE_RETURN_IF_ERROR(CheckType(type, body));
  if (type.shape == nullptr && type.definition != nullptr) {
    if (absl::Status status = DecodeObject(*type.definition, body, &problems); !status.ok())
      return CannotBeHandled(type, std::string(status.message()));
    problems.SortAsIn(text);
  }
  if (type.decode_annotations != nullptr) {
    if (absl::Status status = type.decode_annotations(body); !status.ok())
      return CannotBeHandled(type, std::string(status.message()));
  }
  if (type.shape != nullptr) KUBE_RETURN_IF_ERROR(DecodeCustom(type, body, problems));
  if (validation == FieldValidation::kStrict && !problems.empty())
    return CannotBeHandled(type, problems.StrictError());
  for (const std::vector<std::string>* list : {&problems.yaml, &problems.messages}) {
    for (const std::string& each : *list) {
      if (validation == FieldValidation::kWarn && warnings.size() < kMaxWarnings)
        warnings.push_back(each);
    }
  }
  if (!body["metadata"].is_object()) body["metadata"] = Json::object();
  return body;
}

Result<Json> DecodeBody(const RequestInfo& info, const net::HttpRequest& request,
                        std::vector<std::string>& warnings) {
  const ExpectedType type = BodyTypeOf(info);
  if (type.shape != nullptr && Contains(request.headers.Get("content-type"), kProtobufType))
    return UnsupportedMediaType(
        "the body of the request was in an unknown format - accepted media types include: "
        "application/json, application/yaml");
  StrictProblems problems;
  KUBE_ASSIGN_OR_RETURN(Json body, ParseBody(request, type.definition, &problems));
  if (body.is_null() && type.shape == nullptr) body = Json::object();
  // Clients before 1.22 know no other version of it; the fields are the same.
  if (info.handler() == SubresourceHandler::kEviction &&
      StringAt(body, {"apiVersion"}) == "policy/v1beta1")
    body["apiVersion"] = type.group_version();
  return DecodeAs(type, std::move(body), info.options.field_validation, std::move(problems),
                  warnings, request.body);
}

Result<Done> CheckListedObjects(const Resource& resource, const Json& object, const Json* old) {
  if (resource.shape != nullptr) return Done{};  // its defaults have a limit of their own
  if (CountListedObjects(object, /*is_exact=*/false) <= kMaxListedObjects) return Done{};
  const size_t count = CountListedObjects(object, /*is_exact=*/true);
  if (count <= kMaxListedObjects ||
      (old != nullptr && count <= CountListedObjects(*old, /*is_exact=*/true)))
    return Done{};
  StatusError error = TooLargeBody(0);
  error.message = StrCat("Request entity too large: the lists of this ", resource.kind, " hold ",
                         count, " objects, limit is ", kMaxListedObjects);
  return error;
}

Result<Done> CheckPlace(const RequestInfo& info, Json& object) {
  const std::string name = StringAt(object, {"metadata", "name"});
  const std::string name_space = StringAt(object, {"metadata", "namespace"});
  Json& metadata = object["metadata"];
  if (!info.resource->namespaced) {
    metadata.erase("namespace");
  } else if (name_space.empty()) {
    metadata["namespace"] = info.name_space;
  } else if (name_space != info.name_space) {
    return BadRequest(
        "the namespace of the provided object does not match the namespace sent on the request");
  }
  if (info.name.empty() || name == info.name) return Done{};
  if (!name.empty())
    return BadRequest(StrCat("the name of the object (", name,
                             ") does not match the name on the URL (", info.name, ")"));
  metadata["name"] = info.name;
  return Done{};
}

}  // namespace pintle::server::kube
