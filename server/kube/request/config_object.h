// kube-apiserver's configuration files, read strictly: a field that is unknown is an error, since
// it may be a misspelt restriction. For startup.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "object/host_paths.h"
#include "object/model/document/json.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct ConfigType {
  std::string_view kind;
  std::string_view api_versions;  // separated by spaces; empty: the file does not name its type
  std::string_view schema;        // types as in schema/schema_parser.h, one of them named `kind`
  bool is_lenient = false;        // an unknown field is only logged, as upstream does for this kind
};

// A file that may name other files.
struct ConfigFile {
  std::string path;
  const HostPaths& host_paths;

  // The file that this one means by `name`. An empty name stays empty.
  ConfigFile Named(const std::string& name) const;
};

// The documents of a text in YAML or JSON, without the empty ones. A repeated key is an error, or
// with `is_lenient` a warning.
absl::StatusOr<std::vector<Json>> ParseConfigDocuments(std::string_view text,
                                                       bool is_lenient = false);

// A file's first document, which is the only one that upstream uses.
struct ConfigDocument {
  static absl::StatusOr<ConfigDocument> Read(const std::string& path, bool is_lenient = false);

  std::string text;
  Json value;  // a map, or null if the file is empty
};
absl::StatusOr<Json> ReadConfigDocument(const std::string& path);

// Its errors are AtField.
absl::StatusOr<Json> DecodeConfigObject(Json document, const ConfigType& type);
absl::StatusOr<Json> ReadConfigObject(const std::string& path, const ConfigType& type);

// Notes the field that an error is about: "resources[0].providers". One that is noted already is
// taken to be inside it.
absl::Status AtField(const std::string& path, absl::Status status);
// Begins the message with the line of that field, or of its nearest ancestor if it is missing.
absl::Status WithLineOfField(std::string_view text, const absl::Status& status);

// "5m0s"; `otherwise` if the object has no such field.
absl::StatusOr<absl::Duration> ConfigDuration(const Json& object, std::string_view name,
                                              absl::Duration otherwise);

}  // namespace pintle::server::kube
