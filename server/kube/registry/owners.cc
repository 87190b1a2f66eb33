#include "server/kube/registry/owners.h"

#include <utility>

#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/openapi/scalars.h"
#include "server/kube/ownership/creator.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr int kMaxSubresource = 256;  // bytes

const Resource* RowOfVersion(const Resource& resource, std::string_view api_version) {
  const size_t slash = api_version.find('/');
  if (slash == std::string_view::npos) return FindResource("", api_version, resource.plural);
  return FindResource(api_version.substr(0, slash), api_version.substr(slash + 1), resource.plural);
}

// Kinds whose versions differ are turned by way of their stored form.
bool TurnForOwners(const Resource& resource, Json& object, std::string_view api_version,
                   const Definition*& definition) {
  const Resource* other = RowOfVersion(resource, api_version);
  if (other == nullptr || other->storage_prefix != resource.storage_prefix) return false;
  if (resource.to_stored == nullptr && other->from_stored == nullptr) return false;
  if (resource.to_stored != nullptr) resource.to_stored(object);
  if (other->from_stored != nullptr) other->from_stored(object);
  definition = BuiltInSchema().Find(other->definition);
  return true;
}

// What an update cannot change (plan_update.cc) it does not own either.
ownership::FieldSet OutOfReach(const PlanContext& context, UpdateScope scope) {
  const Resource& resource = *context.info.resource;
  ownership::FieldSet fields = Json::object();
  if (scope == UpdateScope::kMain) {
    if (resource.has_status) fields["f:status"] = Json::object();
    return fields;
  }
  const std::string open = scope == UpdateScope::kStatus ? "status" : "spec";
  for (const char* name : {"spec", "status"}) {
    if (name != open) fields[StrCat("f:", name)] = Json::object();
  }
  for (const char* name : context.info.subresource->fixed_metadata)
    fields["f:metadata"][StrCat("f:", name)] = Json::object();
  return fields;
}

}  // namespace

ownership::Write OwnedWrite(const PlanContext& context) {
  const Resource& resource = *context.info.resource;
  ownership::Write write;
  write.manager = context.info.options.field_manager;
  write.api_version = resource.group_version();
  write.subresource = context.info.subresource_name();
  write.time = Rfc3339Seconds(context.now);
  write.definition = context.definition;
  write.out_of_reach = OutOfReach(context, context.info.scope());
  write.turn = [&resource](Json& turned, std::string_view api_version,
                           const Definition*& definition) {
    return TurnForOwners(resource, turned, api_version, definition);
  };
  return write;
}

void OwnNewObject(const PlanContext& context, Json& object) {
  TakeOwners(object);
  const std::string owners = ownership::OwnersOfNew(
      object,
      {context.info.options.field_manager, context.info.resource->group_version(),
       Rfc3339Seconds(context.now), context.definition, !context.info.resource->has_status});
  if (!owners.empty()) object["metadata"]["managedFields"] = WrittenJson(owners);
}

Json TakeOwners(Json& object) {
  Json& metadata = object["metadata"];
  const auto found = metadata.find("managedFields");
  if (found == metadata.end()) return Json();
  Json owners = std::move(*found);
  metadata.erase(found);
  return owners;
}

void PutOwners(Json& object, Json owners) {
  if (!owners.empty()) object["metadata"]["managedFields"] = std::move(owners);
}

Json OwnersAfterUpdate(const PlanContext& context, const Json& before, const Json& after,
                       const Json& owners, const Json& sent) {
  // Through other parts the list cannot be set.
  const bool counts = context.info.subresource == nullptr;
  if (counts && ownership::ClearsOwners(sent)) return Json();
  const bool replaces = counts && !sent.empty() && sent != owners && ownership::CanBeRead(sent);
  Json next = replaces ? sent : owners;
  ownership::RecordUpdate(next, before, after, OwnedWrite(context));
  return next;
}

void ValidateSentOwners(const Json& sent, FieldErrors& errors) {
  if (ownership::ClearsOwners(sent)) return;
  for (size_t i = 0; i < sent.size(); ++i) {
    const std::string at = Indexed("metadata.managedFields", i);
    const std::string operation = StringAt(sent[i], {"operation"});
    const std::string type = StringAt(sent[i], {"fieldsType"});
    if (operation != "Apply" && operation != "Update")
      AddInvalid(errors, at + ".operation", operation, "must be `Apply` or `Update`");
    if (!type.empty() && type != "FieldsV1")
      AddInvalid(errors, at + ".fieldsType", type, "must be `FieldsV1`");
    ValidateFieldManager(StringAt(sent[i], {"manager"}), at + ".manager", errors);
    if (StringAt(sent[i], {"subresource"}).size() > kMaxSubresource)
      AddTooLong(errors, at + ".subresource", kMaxSubresource);
  }
}

}  // namespace pintle::server::kube
