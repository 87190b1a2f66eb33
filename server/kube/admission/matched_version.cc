#include "server/kube/admission/matched_version.h"

#include <utility>

#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/model/ownership/managers.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// False for a Scale or an Eviction, which is the same under every version of its resource.
bool CarriesResource(const RequestInfo& info) {
  return info.subresource == nullptr || info.subresource->kind.empty();
}

// Built-in versions are converted by way of the stored one.
Result<Done> ConvertVersion(AdmissionRequest& request, const Resource& from, const Resource& to,
                            const std::string& api_version, Json& object) {
  if (!CarriesResource(request.context.info) || StringAt(object, {"apiVersion"}) == api_version)
    return Done{};
  if (from.crd != nullptr) return request.conversions.ConvertCustom(from, object, api_version);
  if (from.to_stored != nullptr) from.to_stored(object);
  if (to.from_stored != nullptr) to.from_stored(object);
  object["apiVersion"] = api_version;
  return Done{};
}

}  // namespace

std::vector<MatchedVersion> EquivalentVersions(const RequestInfo& info) {
  const Resource& own = *info.resource;
  std::vector<MatchedVersion> versions;
  if (own.crd != nullptr) {
    for (const auto& [api_version, shape] : own.crd->shapes) {
      if (api_version != own.group_version())
        versions.push_back({&own, api_version.substr(own.group.size() + 1)});
    }
  }
  for (const Resource& row : AllResources()) {
    if (&row == &own || row.storage_prefix != own.storage_prefix) continue;
    if (info.subresource == nullptr || row.FindSubresource(info.subresource->name) != nullptr)
      versions.push_back({&row, row.version});
  }
  return versions;
}

ExpectedType TypeIn(const RequestInfo& info, const MatchedVersion& matched) {
  if (!CarriesResource(info)) return BodyTypeOf(info);
  ExpectedType type = TypeOf(*matched.row, BuiltInSchema());
  type.version = matched.version;
  if (matched.row->crd == nullptr) return type;
  type.shape = matched.row->crd->Find(type.group_version());
  type.definition = type.shape->merge_definition();
  return type;
}

Result<VersionedObjects> ObjectsIn(AdmissionRequest& request, const MatchedVersion& matched) {
  const RequestInfo& info = request.context.info;
  const std::string api_version = TypeIn(info, matched).group_version();
  VersionedObjects objects{request.object, request.old == nullptr ? Json() : *request.old};
  Result<Done> outcome = Done{};
  for (Json* each : {&objects.object, &objects.old}) {  // both, for one call of the webhook
    if (each->is_null()) continue;
    Result<Done> converted =
        ConvertVersion(request, *info.resource, *matched.row, api_version, *each);
    if (!converted.ok()) outcome = std::move(converted);
  }
  KUBE_RETURN_IF_ERROR(outcome);
  return objects;
}

Result<Done> AcceptMutation(AdmissionRequest& request, const MatchedVersion& matched,
                            Json changed) {
  const RequestInfo& info = request.context.info;
  std::vector<std::string> ignored;
  const auto decode = [&](const ExpectedType& type, Json object) {
    return DecodeAs(type, std::move(object), FieldValidation::kIgnore, {}, ignored);
  };
  if (changed.is_structured())
    KUBE_RETURN_IF_ERROR(CheckListedObjects(*info.resource, changed, &request.object));
  const ExpectedType own_type = BodyTypeOf(info);
  const ExpectedType type = TypeIn(info, matched);
  if (type.group_version() != own_type.group_version()) {
    // Conversions rely on the types of fields.
    KUBE_ASSIGN_OR_RETURN(changed, decode(type, std::move(changed)));
    KUBE_RETURN_IF_ERROR(
        ConvertVersion(request, *matched.row, *info.resource, own_type.group_version(), changed));
  }
  KUBE_ASSIGN_OR_RETURN(changed, decode(own_type, std::move(changed)));
  if (CarriesResource(info)) info.resource->set_defaults(changed);
  if (const std::string why = ownership::WhyUnreadable(At(changed, {"metadata", "managedFields"}));
      !why.empty()) {
    TakeOwners(changed);
    PutOwners(changed, At(request.object, {"metadata", "managedFields"}));
    request.warnings.push_back(
        ".metadata.managedFields was in an invalid state after admission; this could be caused by "
        "an outdated mutating admission controller; please fix your requests: " +
        why);
  }
  if (changed != request.object) request.reinvocation.NoteChange();
  request.object = std::move(changed);
  return Done{};
}

}  // namespace pintle::server::kube
