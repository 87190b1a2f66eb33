#include "object/model/apidocs/protobuf_document.h"

#include <string_view>

#include "base/byte_codec.h"
#include "object/model/document/json.h"
#include "object/model/document/json_write.h"

namespace pintle::model {
namespace {

using base::AppendBytesField;
using base::AppendMessageField;
using base::AppendVarintField;

// A message that has this one field.
std::string MessageOf(uint32_t field, std::string_view value) {
  std::string message;
  AppendMessageField(message, field, value);
  return message;
}

void AppendText(std::string& out, uint32_t field, const Json& object, const char* name) {
  const auto it = object.find(name);
  if (it != object.end() && it->is_string()) {
    AppendBytesField(out, field, it->get_ref<const std::string&>());
  }
}

void AppendTexts(std::string& out, uint32_t field, const Json& object, const char* name) {
  const auto it = object.find(name);
  if (it == object.end()) return;
  for (const Json& text : *it) AppendMessageField(out, field, text.get_ref<const std::string&>());
}

void AppendFlag(std::string& out, uint32_t field, const Json& object, const char* name) {
  const auto it = object.find(name);
  if (it != object.end() && it->is_boolean()) AppendVarintField(out, field, it->get<bool>());
}

// NamedX{1: name, 2: value}: how gnostic writes a map's entry.
void AppendNamed(std::string& out, uint32_t field, std::string_view name,
                 const std::string& value) {
  std::string entry;
  AppendBytesField(entry, 1, name);
  AppendMessageField(entry, 2, value);
  AppendMessageField(out, field, entry);
}

// Every x-… member as NamedAny{1: name, 2: Any{2: yaml}}; JSON is YAML.
void AppendExtensions(std::string& out, uint32_t field, const Json& object) {
  for (const auto& [name, value] : object.items()) {
    if (!name.starts_with("x-")) continue;
    std::string any;
    AppendBytesField(any, 2, Dump(value) + "\n");
    AppendNamed(out, field, name, any);
  }
}

std::string EncodeSchema(const Json& schema) {
  std::string out;
  AppendText(out, 1, schema, "$ref");
  AppendText(out, 2, schema, "format");
  AppendText(out, 4, schema, "description");
  AppendTexts(out, 19, schema, "required");
  if (const auto it = schema.find("additionalProperties"); it != schema.end()) {
    AppendMessageField(out, 21, MessageOf(1, EncodeSchema(*it)));  // AdditionalPropertiesItem
  }
  if (const auto it = schema.find("type"); it != schema.end()) {
    std::string type;  // TypeItem
    AppendBytesField(type, 1, it->get_ref<const std::string&>());
    AppendMessageField(out, 22, type);
  }
  if (const auto it = schema.find("items"); it != schema.end()) {
    AppendMessageField(out, 23, MessageOf(1, EncodeSchema(*it)));  // ItemsItem
  }
  if (const auto it = schema.find("properties"); it != schema.end()) {
    std::string properties;
    for (const auto& [name, value] : it->items()) {
      AppendNamed(properties, 1, name, EncodeSchema(value));
    }
    AppendMessageField(out, 25, properties);
  }
  AppendExtensions(out, 31, schema);
  return out;
}

std::string EncodeBodyParameter(const Json& parameter) {
  std::string body;
  AppendText(body, 1, parameter, "description");
  AppendText(body, 2, parameter, "name");
  AppendText(body, 3, parameter, "in");
  AppendFlag(body, 4, parameter, "required");
  AppendMessageField(body, 5, EncodeSchema(parameter["schema"]));
  return body;
}

// QueryParameterSubSchema and PathParameterSubSchema differ by one field.
std::string EncodeSimpleParameter(const Json& parameter, bool query) {
  std::string out;
  AppendFlag(out, 1, parameter, "required");
  AppendText(out, 2, parameter, "in");
  AppendText(out, 3, parameter, "description");
  AppendText(out, 4, parameter, "name");
  AppendText(out, query ? 6 : 5, parameter, "type");
  AppendFlag(out, query ? 20 : 19, parameter, "uniqueItems");
  return out;
}

// ParametersItem{1: Parameter{1: body | 2: NonBodyParameter{3: query | 4: path}}}
std::string EncodeParameter(const Json& json) {
  if (json["in"] == "body") return MessageOf(1, MessageOf(1, EncodeBodyParameter(json)));
  const bool query = json["in"] == "query";
  return MessageOf(1, MessageOf(2, MessageOf(query ? 3 : 4, EncodeSimpleParameter(json, query))));
}

void AppendParameters(std::string& out, uint32_t field, const Json& object) {
  const auto it = object.find("parameters");
  if (it == object.end()) return;
  for (const Json& parameter : *it) AppendMessageField(out, field, EncodeParameter(parameter));
}

// ResponseValue{1: Response{1: description, 2: SchemaItem{1: Schema}}}
std::string EncodeResponse(const Json& json) {
  std::string response;
  AppendText(response, 1, json, "description");
  if (const auto it = json.find("schema"); it != json.end()) {
    AppendMessageField(response, 2, MessageOf(1, EncodeSchema(*it)));
  }
  return MessageOf(1, response);
}

std::string EncodeOperation(const Json& operation) {
  std::string out;
  AppendTexts(out, 1, operation, "tags");
  AppendText(out, 3, operation, "description");
  AppendText(out, 5, operation, "operationId");
  AppendTexts(out, 6, operation, "produces");
  AppendTexts(out, 7, operation, "consumes");
  AppendParameters(out, 8, operation);
  if (const auto it = operation.find("responses"); it != operation.end()) {
    std::string responses;
    for (const auto& [code, value] : it->items()) {
      AppendNamed(responses, 1, code, EncodeResponse(value));
    }
    AppendMessageField(out, 9, responses);
  }
  AppendTexts(out, 10, operation, "schemes");
  AppendExtensions(out, 13, operation);
  return out;
}

std::string EncodePathItem(const Json& path) {
  static constexpr std::pair<const char*, uint32_t> kMethods[] = {
      {"get", 2},     {"put", 3},  {"post", 4}, {"delete", 5},
      {"options", 6}, {"head", 7}, {"patch", 8}};
  std::string out;
  for (const auto& [method, field] : kMethods) {
    if (const auto it = path.find(method); it != path.end()) {
      AppendMessageField(out, field, EncodeOperation(*it));
    }
  }
  AppendParameters(out, 9, path);
  return out;
}

// What precedes a message of `size` bytes in that field.
std::string HeadOfMessageField(uint32_t field, size_t size) {
  std::string head;
  base::AppendVarint(head, field << 3 | 2);
  base::AppendVarint(head, size);
  return head;
}

}  // namespace

std::string EncodeSwaggerHead(const Json& info) {
  std::string out, message;
  AppendBytesField(out, 1, "2.0");
  AppendText(message, 1, info, "title");
  AppendText(message, 2, info, "version");
  AppendMessageField(out, 2, message);
  return out;
}

std::string EncodeSwaggerPathsHead(size_t bytes) { return HeadOfMessageField(8, bytes); }

std::string EncodeSwaggerPath(std::string_view name, const Json& path) {
  std::string entry;
  AppendNamed(entry, 2, name, EncodePathItem(path));
  return entry;
}

std::string EncodeSwaggerDefinitionsHead(size_t bytes) { return HeadOfMessageField(9, bytes); }

std::string EncodeSwaggerDefinition(std::string_view name, const Json& schema) {
  std::string entry;
  AppendNamed(entry, 1, name, EncodeSchema(schema));
  return entry;
}

}  // namespace pintle::model
