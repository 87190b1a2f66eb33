#include "server/kube/selection/selector_values.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/hash/hash.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kNamePath = "metadata.name";
constexpr std::string_view kNamespacePath = "metadata.namespace";
constexpr char kFieldMark = '=';

using PackedLength = uint16_t;
static_assert(ValuesReader::kMaxBytes <= UINT16_MAX);

std::string_view TakePacked(std::string_view& packed) {
  PackedLength length = 0;
  std::memcpy(&length, packed.data(), sizeof length);
  const std::string_view text = packed.substr(sizeof length, length);
  packed.remove_prefix(sizeof length + length);
  return text;
}

}  // namespace

std::string FieldKey(const Resource& resource, std::string_view path) {
  std::string key(1, kFieldMark);
  if (path == kNamePath) return key + 'n';
  if (path == kNamespacePath) return key + 's';
  const auto& fields = resource.field_labels;
  return StrCat(key, std::ranges::find(fields, path, &FieldLabel::path) - fields.begin());
}

bool IsFieldKey(std::string_view key) { return key.starts_with(kFieldMark); }

void SelectorValues::Add(std::string_view key, std::string_view value) {
  for (const std::string_view text : {key, value}) {
    const auto length = static_cast<PackedLength>(text.size());
    packed_.append(reinterpret_cast<const char*>(&length), sizeof length).append(text);
  }
}

std::optional<std::string_view> SelectorValues::Find(std::string_view key) const {
  for (std::string_view rest = packed_; !rest.empty();) {
    const bool found = TakePacked(rest) == key;
    const std::string_view value = TakePacked(rest);
    if (found) return value;
  }
  return std::nullopt;
}

bool SelectorValues::Satisfy(Requirements requirements) const {
  return std::ranges::all_of(requirements, [this](const LabelSelector::Requirement& each) {
    const std::optional<std::string_view> value = Find(each.key);
    return (is_partial_ && !value) || each.IsSatisfiedBy(value);
  });
}

void SelectorValues::ForEach(
    absl::FunctionRef<void(std::string_view key, std::string_view value)> visit) const {
  for (std::string_view rest = packed_; !rest.empty();) {
    const std::string_view key = TakePacked(rest);
    visit(key, TakePacked(rest));
  }
}

void ProjectField(const Resource& resource, std::string_view path, JsonProjection& projection) {
  projection.Add("apiVersion");  // selects the schema that defaults a custom resource
  const auto field = std::ranges::find(resource.field_labels, path, &FieldLabel::path);
  if (field == resource.field_labels.end() || field->reads.empty()) return projection.Add(path);
  for (const std::string& each : field->reads) projection.Add(each);
}

ValuesReader::ValuesReader(const Resource& resource) : resource_(resource) {
  projection_.Add("metadata.labels");
  if (resource.converter != nullptr) projection_.Add("apiVersion");
  projection_.Add(kNamePath);
  projection_.Add(kNamespacePath);
  for (const FieldLabel& field : resource.field_labels) {
    ProjectField(resource, field.path, projection_);
    field_keys_.push_back(FieldKey(resource, field.path));
  }
}

ValuesPtr ValuesReader::Read(const kv::KeyValueView& pair, const ValuesPtr& before) const {
  const std::optional<std::string> part = ProjectStored(resource_, pair.value, projection_);
  const uint64_t hash = part ? absl::HashOf(*part) | 1 : 0;
  if (part && before != nullptr && before->source_hash_ == hash) return before;
  kv::KeyValueView projected = pair;
  if (part) projected.value = *part;
  const Result<Json> object = DecodeStored(resource_, projected);
  if (!object.ok()) return nullptr;
  // A conversion webhook may change labels and fields.
  if (resource_.converter != nullptr &&
      StringAt(*object, {"apiVersion"}) != resource_.group_version())
    return nullptr;
  SelectorValues values;
  values.source_hash_ = hash;
  const auto add = [&](std::string_view key, std::string_view value) {
    values.is_partial_ |= values.bytes() + key.size() + value.size() > kMaxBytes;
    if (!values.is_partial_) values.Add(key, value);
  };
  for (size_t i = 0; i < field_keys_.size(); ++i)
    add(field_keys_[i], resource_.field_labels[i].value(*object));
  add(FieldKey(resource_, kNamePath), StringAt(*object, {"metadata", "name"}));
  add(FieldKey(resource_, kNamespacePath), StringAt(*object, {"metadata", "namespace"}));
  if (const Json& labels = At(*object, {"metadata", "labels"}); labels.is_object()) {
    for (const auto& [key, value] : labels.get_ref<const Json::object_t&>()) {
      if (value.is_string() && !IsFieldKey(key)) add(key, value.get_ref<const std::string&>());
    }
  }
  // A copy has no spare capacity.
  return std::make_shared<const SelectorValues>(values);
}

}  // namespace pintle::server::kube
