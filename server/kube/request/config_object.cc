#include "server/kube/request/config_object.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/go_duration.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {

absl::StatusOr<Json> ReadConfigDocument(const std::string& path, bool is_lenient) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadSmallFile(path));
  if (Trim(text).empty()) return Json();
  StrictProblems problems;
  Result<Json> document = ParseYaml(text, &problems);
  size_t end = 0;
  for (int tries = 0; tries < 2 && !document.ok(); ++tries) {  // the first marker may only open it
    end = text.find("\n---", end + 1);
    if (end == std::string::npos) break;
    Result<Json> first = ParseYaml(std::string_view(text).substr(0, end + 1), &problems);
    if (!first.ok() || !first->is_object()) continue;
    base::LogWarning("{}: only its first YAML document is used", path);
    document = std::move(first);
  }
  if (!document.ok()) return absl::InvalidArgumentError(document.error().message);
  if (!document->is_object()) return absl::InvalidArgumentError(path + " holds no YAML map");
  if (!problems.empty() && !is_lenient) return absl::InvalidArgumentError(problems.StrictError());
  if (!problems.empty()) base::LogWarning("{}: {}", path, problems.StrictError());
  return *std::move(document);
}

absl::StatusOr<Json> DecodeConfigObject(Json document, const ConfigType& type) {
  if (!type.api_versions.empty()) {
    const std::vector<std::string_view> versions = Split(type.api_versions, ' ');
    if (StringAt(document, {"kind"}) != type.kind ||
        std::ranges::count(versions, StringAt(document, {"apiVersion"})) == 0)
      return absl::InvalidArgumentError(
          StrCat("expected kind ", type.kind, " and apiVersion ", versions.front()));
  }
  if (document.is_object()) {
    for (const char* name : {"apiVersion", "kind", "metadata"}) document.erase(name);
  }
  const std::string text = StrCat("package config.v1 - v1\n", type.schema);
  PINTLE_ASSIGN_OR_RETURN(const Schema schema, Schema::Parse({text}));
  StrictProblems problems;
  PINTLE_RETURN_IF_ERROR(
      DecodeObject(*schema.Find(StrCat("config.v1.", type.kind)), document, &problems));
  if (problems.empty()) return document;
  if (!type.is_lenient) return absl::InvalidArgumentError(problems.StrictError());
  base::LogWarning("{}: {}", type.kind, problems.StrictError());
  return document;
}

absl::StatusOr<Json> ReadConfigObject(const std::string& path, const ConfigType& type) {
  PINTLE_ASSIGN_OR_RETURN(Json document, ReadConfigDocument(path, type.is_lenient));
  return DecodeConfigObject(std::move(document), type);
}

std::string PathOnHost(const HostPaths& host_paths, const std::string& path) {
  std::string found = path;
  for (const auto& [inside, outside] : host_paths) {  // a longer prefix comes later
    if ((path + "/").starts_with(inside + "/")) found = outside + path.substr(inside.size());
  }
  return found;
}

ConfigFile ConfigFile::Named(const std::string& name) const {
  if (name.empty() || name.starts_with('/')) return {PathOnHost(host_paths, name), host_paths};
  return {(std::filesystem::path(path).parent_path() / name).string(), host_paths};
}

absl::StatusOr<absl::Duration> ConfigDuration(const Json& object, std::string_view name,
                                              absl::Duration otherwise) {
  const std::string text = StringAt(object, {name});
  if (text.empty()) return otherwise;
  const auto duration = base::ParseLongDuration(text, name);
  if (duration && *duration >= absl::ZeroDuration()) return *duration;
  return absl::InvalidArgumentError(StrCat(name, ": ", Quoted(text), " is not a duration"));
}

}  // namespace pintle::server::kube
