// kube-apiserver's configuration files, read strictly: a field that is unknown is an error, since
// it may be a misspelt restriction. For startup.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "object/json.h"

namespace pintle::server::kube {

struct ConfigType {
  std::string_view kind;
  std::string_view api_versions;  // separated by spaces; empty: the file does not name its type
  std::string_view schema;        // types as in openapi/schema_parser.h, one of them named `kind`
  bool is_lenient = false;        // an unknown field is only logged, as upstream does for this kind
};

absl::StatusOr<std::string> ReadConfigText(const std::string& path);
absl::StatusOr<Json> ReadConfigDocument(const std::string& path);  // YAML or JSON
absl::StatusOr<Json> DecodeConfigObject(Json document, const ConfigType& type);
absl::StatusOr<Json> ReadConfigObject(const std::string& path, const ConfigType& type);

// `path` as it is meant in the file `origin`. An empty one stays empty.
std::string PathRelativeTo(const std::string& origin, const std::string& path);
// "5m0s"; `otherwise` if the object has no such field.
absl::StatusOr<absl::Duration> ConfigDuration(const Json& object, std::string_view name,
                                              absl::Duration otherwise);

}  // namespace pintle::server::kube
