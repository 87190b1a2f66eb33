#include "server/kube/registry/owners.h"

#include <optional>
#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/model/ownership/creator.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {
namespace {

constexpr int kMaxSubresource = 256;  // bytes

const Resource* RowOfVersion(const Resource& resource, std::string_view api_version) {
  const size_t slash = api_version.find('/');
  if (slash == std::string_view::npos) return FindResource("", api_version, resource.plural);
  return FindResource(api_version.substr(0, slash), api_version.substr(slash + 1), resource.plural);
}

ownership::Form FormOfVersion(const Resource& resource, std::string_view api_version) {
  if (resource.crd != nullptr) {
    const CustomShape* shape = resource.crd->Find(api_version);
    if (shape == nullptr) return {.exists = false};
    if (shape == resource.shape.get() && resource.converter == nullptr) return {};
    return {.definition = shape->merge_definition()};
  }
  const Resource* other = RowOfVersion(resource, api_version);
  // kube-apiserver still knows the alpha and beta versions that it no longer serves.
  if (other == nullptr)
    return {.exists = api_version == "extensions/v1beta1" ||
                      (api_version.starts_with(resource.group + "/") &&
                       (Contains(api_version, "alpha") || Contains(api_version, "beta")))};
  if (other->storage_prefix != resource.storage_prefix ||
      (resource.to_stored == nullptr && other->from_stored == nullptr))
    return {};
  return {.definition = BuiltInSchema().Find(other->definition)};
}

// By way of the stored form. `object` may be a partial one, and not decoded yet.
Result<Done> ConvertBuiltIn(const Resource& from, const Resource& to, Json& object) {
  if (const absl::Status decoded =
          DecodeObject(*BuiltInSchema().Find(from.definition), object, nullptr);
      !decoded.ok())
    return BadRequest(std::string(decoded.message()));
  if (from.to_stored != nullptr) from.to_stored(object);
  if (to.from_stored != nullptr) to.from_stored(object);
  object["apiVersion"] = to.group_version();
  return Done{};
}

bool IsSigningRequest(const Resource& resource) {
  return resource.crd == nullptr && resource.kind == std::string_view("CertificateSigningRequest");
}

// What an update cannot change (plan_update.cc) it does not own either.
ownership::FieldSet OutOfReach(const PlanContext& context, UpdateScope scope) {
  const Resource& resource = *context.info.resource;
  ownership::FieldSet fields = Json::object();
  if (scope == UpdateScope::kMain) {
    if (resource.has_status) fields["f:status"] = Json::object();
    if (IsSigningRequest(resource)) fields["f:spec"] = Json::object();
    return fields;
  }
  if (scope == UpdateScope::kPart) return fields;  // upstream records all that was sent
  const std::string open = scope == UpdateScope::kStatus ? "status" : "spec";
  for (const char* name : {"spec", "status"}) {
    if (name != open) fields[StrCat("f:", name)] = Json::object();
  }
  if (IsSigningRequest(resource)) {
    const bool approves = context.info.handler() == SubresourceHandler::kApproval;
    fields["f:status"][approves ? "f:certificate" : "f:conditions"] = Json::object();
  }
  for (const char* name : context.info.subresource->fixed_metadata)
    fields["f:metadata"][StrCat("f:", name)] = Json::object();
  return fields;
}

}  // namespace

OwnedWrite::OwnedWrite(AdmissionRequest& request) {
  const PlanContext& context = request.context;
  const Resource& resource = *context.info.resource;
  write_.manager = context.info.options.field_manager;
  write_.subresource = context.info.subresource_name();
  write_.time = Rfc3339Seconds(context.now);
  if (context.info.handler() == SubresourceHandler::kScale) {
    const ExpectedType scale = BodyTypeOf(context.info);
    write_.api_version = scale.group_version();
    write_.definition = scale.definition;
    return;
  }
  write_.api_version = resource.group_version();
  write_.definition = context.definition;
  write_.is_custom = resource.crd != nullptr;
  write_.out_of_reach = OutOfReach(context, context.info.scope());
  write_.form_of = [&resource](std::string_view api_version) {
    return FormOfVersion(resource, api_version);
  };
  write_.convert = [this, &request, &resource](Json& object, const std::string& from,
                                               const std::string& to) {
    if (!converted_.ok()) return;
    if (resource.crd == nullptr) {
      converted_ =
          ConvertBuiltIn(*RowOfVersion(resource, from), *RowOfVersion(resource, to), object);
    } else if (resource.converter != nullptr) {
      converted_ = request.conversions.Convert(resource, object, to);
    } else {
      object["apiVersion"] = to;  // not pruned: the way back would lose what only `from` has
    }
  };
}

void OwnNewObject(const PlanContext& context, Json& object) {
  TakeOwners(object);
  const std::string owners = ownership::OwnersOfNew(
      object,
      {context.info.options.field_manager, context.info.resource->group_version(),
       Rfc3339Seconds(context.now), context.definition, !context.info.resource->has_status});
  if (owners.empty()) return;
  std::optional<Json> frozen = ParseFrozen(owners, kMaxJsonDepth);
  PutOwners(object, frozen ? *std::move(frozen) : ParseJsonText(owners));
}

Result<Done> RecordOwners(WriteAttempt& attempt, Json& object) {
  Json sent = TakeOwners(object);
  if (!attempt.stored && !ownership::CanBeRead(sent) &&
      !IsSigningRequest(*attempt.context.info.resource)) {
    OwnNewObject(attempt.context, object);
    return Done{};
  }
  // Through a subresource the list cannot be set.
  const bool counts = attempt.context.info.subresource == nullptr;
  if (attempt.stored && counts && ownership::ClearsOwners(sent)) return Done{};
  static const Json& nothing = *new Json(Json::object());
  const Json& old = attempt.stored ? attempt.stored->object : nothing;
  Json stored = attempt.stored ? TakeOwners(attempt.stored->object) : Json();
  const bool is_same = counts && sent == stored;
  const bool is_sent = counts && !is_same && ownership::CanBeRead(sent);
  Json owners = is_same || is_sent ? std::move(sent) : Json(stored);
  OwnedWrite owned(attempt);
  const Json before = attempt.context.info.resource->converter != nullptr ? owners : Json();
  ownership::RecordUpdate(owners, old, object, owned.write(), is_sent);
  Result<Done> result = owned.conversion_result();
  // A webhook that is down must not block writes that need no conversion themselves, such as the
  // removal of a finalizer. The managers of other versions are then taken to see this one.
  if (!result.ok() && !before.is_null()) {
    ownership::Write unconverted = owned.write();
    unconverted.form_of = nullptr;
    owners = before;
    ownership::RecordUpdate(owners, old, object, unconverted, is_sent);
    result = Done{};
  }
  if (attempt.stored) PutOwners(attempt.stored->object, std::move(stored));
  FieldErrors errors;
  if (!attempt.stored && is_sent) ValidateSentOwners(owners, errors);
  if (!errors.empty()) return Invalid(*attempt.context.info.resource, Name(object), errors);
  PutOwners(object, std::move(owners));
  return result;
}

void ValidateSentOwners(const Json& sent, FieldErrors& errors) {
  if (ownership::ClearsOwners(sent)) return;
  for (size_t i = 0; i < sent.size(); ++i) {
    const auto at = [i](const char* name) { return Indexed("metadata.managedFields", i) + name; };
    const std::string operation = StringAt(sent[i], {"operation"});
    const std::string type = StringAt(sent[i], {"fieldsType"});
    if (operation != "Apply" && operation != "Update")
      AddInvalid(errors, at(".operation"), operation, "must be `Apply` or `Update`");
    if (!type.empty() && type != "FieldsV1")
      AddInvalid(errors, at(".fieldsType"), type, "must be `FieldsV1`");
    ValidateFieldManager(StringAt(sent[i], {"manager"}), at(".manager"), errors);
    if (StringAt(sent[i], {"subresource"}).size() > kMaxSubresource)
      AddTooLong(errors, at(".subresource"), kMaxSubresource);
  }
}

}  // namespace pintle::server::kube
