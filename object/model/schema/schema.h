// Schema: what the façade knows about the shape of its objects.
//
// Purpose: one description of every type that the served kinds are made of. Decoding, simple
// validation, defaults, strategic merge patches and the OpenAPI documents are all read from it, so
// that they cannot disagree. Source: schema/definitions/*.schema (a line per field;
// schema_parser.h has the grammar), embedded at build time. Owner: BuiltInSchema() lives for the
// whole process, immutable. Threads: any.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/document/json.h"

namespace pintle::model {

struct Definition;
struct FieldRules;
class MessageTable;

// What one value is, whatever holds it.
enum class FieldKind {
  kString,
  kInteger,  // Field::bits wide
  kNumber,   // floating point
  kBoolean,
  kObject,       // Field::definition
  kIntOrString,  // "25%" or 3
  kQuantity,     // "500m"
  kTime,         // RFC 3339, whole seconds
  kMicroTime,    // RFC 3339 with six digits of fraction
  kBytes,        // base64
  kStrings,      // a list of strings that a map or list holds
  kRaw,          // any JSON, kept as it is
};

enum class FieldShape { kSingle, kList, kMap };  // a map's keys are strings

// Where a field is in protobuf: its number in the object's own message, or the numbers on the way
// to it where messages lie between that JSON does not show. Zeros fill the rest; all zero: nowhere.
struct FieldNumber {
  std::array<uint32_t, 3> path{};
  friend auto operator<=>(const FieldNumber&, const FieldNumber&) = default;

  size_t depth() const;  // how many numbers there are
  FieldNumber Then(uint32_t number) const;
  bool StartsWith(const FieldNumber& outer) const;
};

// Which releases have a field or a kind, by their minor versions; 0: it does not apply.
struct History {
  int16_t since = 0;      // the first that has it at all
  int16_t on = 0;         // the first that has its feature gate on by default
  int16_t removed = 0;    // the first that lacks it
  bool is_alpha = false;  // no release has its gate on, but Pintle keeps it
};

struct Field {
  std::string name;
  FieldKind kind = FieldKind::kString;
  FieldShape shape = FieldShape::kSingle;
  int bits = 0;                            // kInteger: 32 or 64
  const Definition* definition = nullptr;  // kObject only, never null there
  bool required = false;
  std::string patch_strategy;  // "", "merge", "retainKeys", "merge,retainKeys", "replace"
  std::string merge_key;       // lists of objects with strategy merge
  std::string list_type;       // "", "atomic", "map", "set"
  std::vector<std::string> list_map_keys;  // list_type "map"
  std::string map_type;                    // "", "atomic" or "granular"
  // What an absent one is set to, or counts as: {} where the object is always there; null: nothing.
  Json default_value;
  std::shared_ptr<const FieldRules> rules{};  // null: none
  FieldNumber number;
  bool keeps_zero = false;  // in protobuf: a zero that is there was meant
  std::string description;
  // Of a custom resource: every value is kept as it is, null and empty ones too.
  bool is_custom = false;
  std::shared_ptr<const Field> element{};  // of its list or map, which may be one again
  History history{};

  bool merges() const { return patch_strategy.starts_with("merge"); }
  bool retains_keys() const { return patch_strategy.ends_with("retainKeys"); }
};

struct Definition {
  std::string name;        // "io.k8s.api.core.v1.Pod"
  std::string short_name;  // "Pod"
  // Of kinds that stand alone in a request or an answer; `kind` is empty for the others.
  std::string group, version, kind;
  std::string map_type;  // "" or "atomic"
  // In JSON just one of the fields stands for the whole, without its name, which says what it is:
  // "object", "array" or "boolean".
  bool either = false;
  // Of a custom resource: it may have further fields, which are as they would be without a
  // definition.
  bool partial = false;
  std::string description;
  std::vector<Field> fields;              // sorted by name: SortFields
  std::vector<uint64_t> heads{};          // of their names, the first eight bytes
  std::vector<const Field*> by_number{};  // those that have one, sorted
  // As a protobuf message (message_table.h); null: it has no such form.
  std::shared_ptr<const MessageTable> message{};
  History history{};
  std::vector<Field> removed_fields{};  // that stored objects may still have
  // Versions that are not served, but in which kube-apiserver has stored this kind: "v1beta1".
  std::vector<std::string> stored_versions{};

  // After each change of the fields, or of one's name.
  void SortFields();
  const Field* FindField(std::string_view field) const;
  // The first field that is there, or lies in the message that is there.
  const Field* FindNumber(const FieldNumber& place) const;
};

class Schema {
 public:
  // Parses definition texts; every reference must resolve. A list definition ("…PodList") is made
  // for each kind that has ObjectMeta.
  static absl::StatusOr<Schema> Parse(const std::vector<std::string_view>& texts);

  Schema(Schema&&) = default;
  Schema& operator=(Schema&&) = default;

  const Definition* Find(std::string_view name) const;
  // FindByKind("apps", "v1", "Deployment").
  const Definition* FindByKind(std::string_view group, std::string_view version,
                               std::string_view kind) const;
  // The same, as objects say it: ("apps/v1", "Deployment"), ("v1", "Pod").
  const Definition* FindByKind(std::string_view api_version, std::string_view kind) const;
  // Sorted by name.
  const std::vector<const Definition*>& definitions() const { return sorted_; }

 private:
  friend class SchemaParser;
  Schema() = default;

  std::vector<std::unique_ptr<Definition>> owned_;
  std::vector<const Definition*> sorted_;
  std::map<std::string, const Definition*, std::less<>> by_name_;
  std::map<std::string, const Definition*, std::less<>> by_kind_;
};

// The schema of everything this server serves. Parsed at the first call; a broken definition file
// ends the process (a test reads it first).
const Schema& BuiltInSchema();

// --- Strategic merge patch
// --------------------------------------------------------------------------------------- How a
// patch's value at `field` of an object of type `definition` is to be merged. `definition` may be
// null (unknown territory: raw JSON, an unknown field): then everything is a plain merge patch and
// lists are replaced.
struct MergeRule {
  bool merge_list =
      false;  // list: item by item (with merge_key) or as a set of primitives (without)
  bool retain_keys = false;             // map: $retainKeys applies
  std::string_view merge_key;           // of list items, when they are objects
  const Definition* element = nullptr;  // what the value, or each item of a list, is
};
MergeRule FindMergeRule(const Definition* definition, std::string_view field);

}  // namespace pintle::model
