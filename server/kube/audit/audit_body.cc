#include "server/kube/audit/audit_body.h"

#include <algorithm>
#include <utility>

#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json_compact.h"
#include "object/model/document/json_write.h"
#include "object/model/kinds/resource.h"
#include "object/text.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {
namespace {

// Of the string that begins at `at`.
size_t EndOfJsonString(std::string_view json, size_t at) {
  for (++at; json[at] != '"'; ++at) at += json[at] == '\\' ? 1 : 0;
  return at + 1;
}

// Of the member or item that `json` begins with.
size_t EndOfJsonElement(std::string_view json) {
  size_t at = 0;
  for (int depth = 0; at < json.size() && (depth > 0 || json[at] != ',');) {
    if (json[at] == '{' || json[at] == '[') ++depth;
    if (json[at] == '}' || json[at] == ']') --depth;
    at = json[at] == '"' ? EndOfJsonString(json, at) : at + 1;
  }
  return at;
}

enum class BodyPart { kTop, kItems, kRows, kRow, kObject, kMetadata, kOther };

// `key` has its quotes, and is empty for an array's item.
BodyPart PartWithin(BodyPart part, std::string_view key) {
  using enum BodyPart;
  if (key.empty()) return part == kItems ? kObject : part == kRows ? kRow : kOther;
  if (key == R"("metadata")" && (part == kTop || part == kObject)) return kMetadata;
  if (key == R"("items")" && part == kTop) return kItems;
  if (key == R"("rows")" && part == kTop) return kRows;
  return key == R"("object")" && part == kRow ? kObject : kOther;
}

void AppendWithoutManagedFields(std::string_view value, BodyPart part, std::string& out) {
  const bool is_object = value.front() == '{';
  if (part == BodyPart::kOther || (!is_object && value.front() != '[')) {
    out += value;
    return;
  }
  out += value.front();
  const size_t empty_size = out.size();
  for (std::string_view rest = value.substr(1, value.size() - 2); !rest.empty();) {
    const std::string_view element = rest.substr(0, EndOfJsonElement(rest));
    rest.remove_prefix(std::min(element.size() + 1, rest.size()));
    const std::string_view key = element.substr(0, is_object ? EndOfJsonString(element, 0) : 0);
    if (part == BodyPart::kMetadata && key == R"("managedFields")") continue;
    if (out.size() > empty_size) out += ',';
    const size_t value_at = is_object ? key.size() + 1 : 0;
    out += element.substr(0, value_at);
    AppendWithoutManagedFields(element.substr(value_at), PartWithin(part, key), out);
  }
  out += value.back();
}

}  // namespace

std::string JsonOfResponse(std::string_view content_type, std::string_view body) {
  if (body.starts_with(kProtobufMagic))
    return DecodeProtobufToText(BuiltInSchema(), body).value_or("");
  // It is checked, so that another server's response cannot forge a field.
  if (std::string text; Trim(body).starts_with('{') && AppendCompactJson(body, text)) return text;
  if (!Contains(content_type, "yaml")) return "";
  const Result<Json> yaml = ParseYaml(body, nullptr);
  return yaml.ok() && yaml->is_object() ? Dump(*yaml) : "";
}

std::string WithoutManagedFields(std::string_view json) {
  std::string out;
  out.reserve(json.size());
  if (!json.empty()) AppendWithoutManagedFields(json, BodyPart::kTop, out);
  return out;
}

}  // namespace pintle::server::kube
