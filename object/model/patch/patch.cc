#include "object/model/patch/patch.h"

#include "object/text.h"

namespace pintle::model {
namespace {

// RFC 7386, except that upstream's library also removes the null members of objects in lists.
void MergePatch(Json& value, const Json& patch) {
  if (!value.is_object() || !patch.is_object()) {
    const bool was_object = value.is_object();
    value = patch;
    if (!was_object) RemoveNullMembers(value);
    return;
  }
  for (const auto& [name, member] : patch.items()) {
    if (member.is_null()) {
      value.erase(name);
    } else {
      MergePatch(value[name], member);
    }
  }
}

}  // namespace

void RemoveNullMembers(Json& value) {
  for (auto it = value.begin(); value.is_structured() && it != value.end();) {
    RemoveNullMembers(*it);
    it = value.is_object() && it->is_null() ? value.erase(it) : std::next(it);
  }
}

void AddEmbeddedStruct(Json& object, const Field* field) {
  if (field == nullptr || field->is_custom || field->kind != FieldKind::kObject) return;
  if (field->default_value.is_object() && !object.contains(field->name))
    object[field->name] = Json::object();
}

StatusError PatchRejected() {
  StatusError error;
  error.code = 422;
  error.reason = "Invalid";
  error.message = "the server rejected our request due to an error in our request";
  error.details = Json::object();
  return error;
}

StatusError PatchTooLarge(std::string_view why) {
  StatusError error;
  error.code = 413;
  error.reason = "RequestEntityTooLarge";
  error.message = StrCat("Request entity too large: ", why);
  return error;
}

Result<PatchType> FindPatchType(std::string_view content_type) {
  const std::string type = Lower(Trim(content_type.substr(0, content_type.find(';'))));
  if (type == "application/json-patch+json") return PatchType::kJson;
  if (type == "application/merge-patch+json") return PatchType::kMerge;
  if (type == "application/strategic-merge-patch+json") return PatchType::kStrategicMerge;
  if (type == "application/apply-patch+yaml") return PatchType::kApply;
  return UnsupportedMediaType("415: Unsupported Media Type");
}

Result<Json> ApplyPatch(PatchType type, Json document, const Json& patch,
                        const Definition* definition) {
  if (type == PatchType::kJson) return ApplyJsonPatch(std::move(document), patch, definition);
  if (type == PatchType::kStrategicMerge && patch.is_null()) return document;
  if (!patch.is_object()) return BadRequest("Invalid JSON Patch");
  if (type == PatchType::kMerge) {
    MergePatch(document, patch);
    return document;
  }
  return StrategicMerge(std::move(document), patch, definition);
}

}  // namespace pintle::model
