#include "server/kube/request/config_object.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_split.h"
#include "base/go_duration.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "object/yaml.h"

namespace pintle::server::kube {
namespace {

constexpr char kFieldPathPayload[] = "pintle/field-path";

// 0: not even its first step exists.
int LineOfField(YamlNode node, const std::string& path) {
  int line = 0;
  for (const absl::string_view piece :
       absl::StrSplit(path, absl::ByAnyChar(".[]"), absl::SkipEmpty())) {
    const std::string step(piece);
    if (const YamlEntry* entry = node.Find(step)) {
      line = entry->line;
      node = entry->value;
    } else if (int64_t index = 0;
               ParseInteger(step, index) && static_cast<size_t>(index) < node.items().size()) {
      node = node.items()[static_cast<size_t>(index)];
      line = node.line;
    } else {
      break;
    }
  }
  return line;
}

}  // namespace

absl::Status AtField(const std::string& path, absl::Status status) {
  const std::string inner(status.GetPayload(kFieldPathPayload).value_or(absl::Cord()));
  status.SetPayload(kFieldPathPayload, absl::Cord(StrCat(path, ".", inner)));
  return status;
}

absl::Status WithLineOfField(std::string_view text, const absl::Status& status) {
  const auto path = status.GetPayload(kFieldPathPayload);
  if (!path) return status;
  const absl::StatusOr<YamlStream> stream = ReadYaml(text);
  const int line = stream.ok() ? LineOfField(stream->FirstDocument(), std::string(*path)) : 0;
  return {status.code(),
          StrCat(line == 0 ? "" : StrCat("line ", line, ": "), std::string(status.message()))};
}

absl::StatusOr<std::vector<Json>> ParseConfigDocuments(std::string_view text, bool is_lenient) {
  std::vector<Json> documents;
  // As upstream, JSON is read as JSON, whose escapes of surrogate pairs YAML does not have.
  StrictProblems problems;
  if (absl::StatusOr<Json> json = ParseJsonBody(text, &problems);
      json.ok() && json->is_object() && problems.empty()) {
    documents.push_back(*std::move(json));
    return documents;
  }
  PINTLE_ASSIGN_OR_RETURN(const YamlStream stream, ReadYaml(text));
  for (const std::string& repeated : stream.repeated_keys) {
    if (!is_lenient) return absl::InvalidArgumentError(repeated);
    base::LogWarning("the last value of a repeated key is used: {}", repeated);
  }
  for (const YamlNode& each : stream.documents) {
    if (each.is_null()) continue;
    if (!each.is_map())
      return absl::InvalidArgumentError(StrCat("line ", each.line, ": expected a YAML map"));
    documents.push_back(YamlToJson<Json>(each));
  }
  return documents;
}

absl::StatusOr<ConfigDocument> ConfigDocument::Read(const std::string& path, bool is_lenient) {
  ConfigDocument document;
  PINTLE_ASSIGN_OR_RETURN(document.text, base::ReadTextFile(path));
  PINTLE_ASSIGN_OR_RETURN(std::vector<Json> all, ParseConfigDocuments(document.text, is_lenient));
  if (all.size() > 1) base::LogWarning("{}: only its first YAML document is used", path);
  if (!all.empty()) document.value = std::move(all.front());
  return document;
}

absl::StatusOr<Json> ReadConfigDocument(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(ConfigDocument document, ConfigDocument::Read(path));
  return std::move(document.value);
}

absl::StatusOr<Json> DecodeConfigObject(Json document, const ConfigType& type) {
  if (!type.api_versions.empty()) {
    const std::vector<std::string_view> versions = Split(type.api_versions, ' ');
    const bool has_kind = StringAt(document, {"kind"}) == type.kind;
    if (!has_kind || std::ranges::count(versions, StringAt(document, {"apiVersion"})) == 0)
      return AtField(has_kind ? "apiVersion" : "kind",
                     absl::InvalidArgumentError(StrCat("expected kind ", type.kind,
                                                       " and apiVersion ", versions.front())));
  }
  if (document.is_object()) {
    for (const char* name : {"apiVersion", "kind"}) document.erase(name);
    if (type.api_versions.empty()) document.erase("metadata");
  }
  const std::string text = StrCat("package config.v1 - v1\n", type.schema);
  PINTLE_ASSIGN_OR_RETURN(const Schema schema, Schema::Parse({text}));
  StrictProblems problems;
  const absl::Status decoded =
      DecodeObject(*schema.Find(StrCat("config.v1.", type.kind)), document, &problems);
  if (!decoded.ok()) return AtField(problems.path, decoded);
  if (problems.empty()) return document;
  if (!type.is_lenient)
    return AtField(problems.path, absl::InvalidArgumentError(problems.StrictError()));
  base::LogWarning("{}: {}", type.kind, problems.StrictError());
  return document;
}

absl::StatusOr<Json> ReadConfigObject(const std::string& path, const ConfigType& type) {
  PINTLE_ASSIGN_OR_RETURN(ConfigDocument document, ConfigDocument::Read(path, type.is_lenient));
  absl::StatusOr<Json> object = DecodeConfigObject(std::move(document.value), type);
  if (!object.ok()) return WithLineOfField(document.text, object.status());
  return object;
}

ConfigFile ConfigFile::Named(const std::string& name) const {
  if (name.empty() || name.starts_with('/')) return {PathOnHost(host_paths, name), host_paths};
  return {(std::filesystem::path(path).parent_path() / name).string(), host_paths};
}

absl::StatusOr<absl::Duration> ConfigDuration(const Json& object, std::string_view name,
                                              absl::Duration otherwise) {
  const std::string text = StringAt(object, {name});
  if (text.empty()) return otherwise;
  const auto duration = base::ParseGoDuration(text);
  if (duration && *duration >= absl::ZeroDuration()) return *duration;
  return absl::InvalidArgumentError(StrCat(name, ": ", Quoted(text), " is not a duration"));
}

}  // namespace pintle::server::kube
