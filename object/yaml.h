// The reader of YAML, for configuration files, kubeconfigs and request bodies. It uses libyaml, of
// which the parser of etcd and Kubernetes is a port, and resolves aliases and merge keys as they
// do. Nodes keep their line and their text, which a flag needs: `name: 010` is not `name: 8`.
//
// Size and depth are limited before memory is spent, so a tree can be walked recursively. Lines
// count from 1. Pure; any thread.
#pragma once

#include <memory>
#include <memory_resource>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "object/yaml_scalar.h"

namespace pintle::inline object {

struct YamlEntry;

// A view into a YamlStream, which must outlive it. Asking for a part that it lacks gives nothing.
struct YamlNode {
  enum class Kind { kNull, kBool, kNumber, kString, kList, kMap };

  Kind kind = Kind::kNull;
  int line = 0;
  const void* parts = nullptr;  // characters, items or entries, by kind
  size_t size = 0;

  bool is_null() const { return kind == Kind::kNull; }
  bool is_list() const { return kind == Kind::kList; }
  bool is_map() const { return kind == Kind::kMap; }

  std::string_view text() const;  // as written, without quotes and escapes; empty for null
  YamlScalar scalar() const;
  std::span<const YamlNode> items() const;
  // In the order of the text, with merged ones in the place of `<<`. A key may be repeated.
  std::span<const YamlEntry> entries() const;
  const YamlEntry* Find(std::string_view key) const;  // the last of that name, or null
  YamlNode operator[](std::string_view key) const;
};

struct YamlEntry {
  std::string_view key;
  int line = 0;  // of the key
  bool is_merged = false;
  YamlNode value;
};

struct YamlStream {
  std::vector<YamlNode> documents;         // an empty one is null
  std::vector<std::string> repeated_keys;  // the first 100: `line 5: key "a" already set in map`
  std::unique_ptr<std::pmr::monotonic_buffer_resource> memory;

  YamlNode FirstDocument() const;  // that is not empty
};

struct YamlOptions {
  // Of the text, plus all that aliases and merge keys repeat. Beyond it: RESOURCE_EXHAUSTED.
  size_t max_bytes = size_t{16} << 20;
  // For responses to clients. kube-apiserver names no line for some errors, and the line before
  // for others.
  bool has_upstream_errors = false;
};

inline constexpr int kMaxYamlDepth = 100;

// INVALID_ARGUMENT: "line 3: could not find expected ':'".
absl::StatusOr<YamlStream> ReadYaml(std::string_view text, const YamlOptions& options = {});

// `Document` is one of nlohmann's types. Of a repeated key, the last value counts.
template <typename Document>
Document YamlToJson(const YamlNode& node) {
  if (!node.is_list() && !node.is_map())
    return std::visit([](auto value) { return Document(value); }, node.scalar());
  Document json = node.is_map() ? Document::object() : Document::array();
  for (const YamlNode& item : node.items()) json.push_back(YamlToJson<Document>(item));
  for (const YamlEntry& entry : node.entries())
    json[std::string(entry.key)] = YamlToJson<Document>(entry.value);
  return json;
}

}  // namespace pintle::inline object
