#include "server/kube/request/config_object.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "object/path.h"
#include "object/text.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxConfigBytes = size_t{16} << 20;

}  // namespace

absl::StatusOr<std::string> ReadConfigText(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text;
  char chunk[4096];
  while (text.size() < kMaxConfigBytes && file.read(chunk, sizeof chunk).gcount() > 0)
    text.append(chunk, static_cast<size_t>(file.gcount()));
  if (!file.is_open() || file.bad())
    return absl::InvalidArgumentError(StrCat("open ", path, ": ", std::strerror(errno)));
  if (text.size() >= kMaxConfigBytes) return absl::InvalidArgumentError(path + " is too large");
  return text;
}

absl::StatusOr<Json> ReadConfigDocument(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, ReadConfigText(path));
  Result<Json> document = ParseYaml(text, nullptr);
  if (!document.ok()) return absl::InvalidArgumentError(document.error().message);
  if (!document->is_object()) return absl::InvalidArgumentError(path + " holds no YAML map");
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
  PINTLE_ASSIGN_OR_RETURN(Json document, ReadConfigDocument(path));
  return DecodeConfigObject(std::move(document), type);
}

std::string PathRelativeTo(const std::string& origin, const std::string& path) {
  return path.empty() ? path : (std::filesystem::path(origin).parent_path() / path).string();
}

absl::StatusOr<absl::Duration> ConfigDuration(const Json& object, std::string_view name,
                                              absl::Duration otherwise) {
  const std::string text = StringAt(object, {name});
  absl::Duration duration = otherwise;
  if (!text.empty() && (!absl::ParseDuration(text, &duration) || duration < absl::ZeroDuration()))
    return absl::InvalidArgumentError(StrCat(name, ": ", Quoted(text), " is not a duration"));
  return duration;
}

}  // namespace pintle::server::kube
