#include "server/kube/selection/selector_values.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"
#include "base/byte_codec.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kNamePath = "metadata.name";
constexpr std::string_view kNamespacePath = "metadata.namespace";
constexpr char kFieldMark = '=';
// More requirements than this share one table, so that their cost is not multiplied by the labels.
constexpr size_t kMaxScans = 16;

inline std::string_view TakePacked(std::string_view& packed) {
  // Find passes two dozen short texts before it reaches a pod's labels. A reader for each would
  // take a sixth of a list's time.
  if (const auto length = static_cast<uint8_t>(packed.front()); length < 0x80) {
    const std::string_view text(packed.data() + 1, length);
    packed.remove_prefix(1 + text.size());
    return text;
  }
  base::ByteReader reader(packed);
  std::string_view text;
  reader.TakeDelimited(text);
  packed = reader.rest();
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
    base::AppendVarint(packed_, text.size());
    packed_ += text;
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
  const auto all_hold = [&](const auto& find) {
    return std::ranges::all_of(requirements, [&](const LabelSelector::Requirement& each) {
      const std::optional<std::string_view> value = find(each.key);
      return (is_partial_ && !value) || each.IsSatisfiedBy(value);
    });
  };
  if (requirements.size() <= kMaxScans)
    return all_hold([this](std::string_view key) { return Find(key); });
  absl::flat_hash_map<std::string_view, std::optional<std::string_view>> by_key;
  ForEach([&](std::string_view key, std::string_view value) { by_key.try_emplace(key, value); });
  return all_hold([&](std::string_view key) { return by_key[key]; });
}

void SelectorValues::ForEach(
    absl::FunctionRef<void(std::string_view key, std::string_view value)> visit) const {
  for (std::string_view rest = packed_; !rest.empty();) {
    const std::string_view key = TakePacked(rest);
    visit(key, TakePacked(rest));
  }
}

ValuesReader::ValuesReader(const Resource& resource) : resource_(resource) {
  projection_.Add("apiVersion");  // selects the schema that defaults a custom resource
  projection_.Add("metadata.labels");
  projection_.Add(kNamePath);
  projection_.Add(kNamespacePath);
  for (const FieldLabel& field : resource.field_labels) {
    projection_.Add(field.path);  // which is where a served object has it
    for (const std::string& each : field.reads) projection_.Add(each);
    field_keys_.push_back(FieldKey(resource, field.path));
  }
}

ValuesPtr ValuesReader::Read(const kv::KeyValueView& pair, const ValuesPtr& before) const {
  const std::optional<std::string> part = ProjectStored(resource_, pair.value, projection_);
  // The same text proves nothing about a version that a webhook has yet to convert.
  const uint64_t hash = part ? absl::HashOf(*part, IsServed(pair)) | 1 : 0;
  if (part && before != nullptr && before->source_hash_ == hash) return before;
  kv::KeyValueView projected = pair;
  if (part) projected.value = *part;
  const Result<Json> object = DecodeStored(resource_, projected);
  if (!object.ok()) return nullptr;
  // A conversion webhook may change labels and fields.
  if (resource_.converter != nullptr &&
      StringAt(*object, {"apiVersion"}) != resource_.group_version())
    return nullptr;
  SelectorValues values = Collect(*object, kMaxBytes);
  values.source_hash_ = hash;
  // A copy has no spare capacity.
  return std::make_shared<const SelectorValues>(values);
}

Result<SelectorValues> ValuesReader::ReadAll(const kv::KeyValueView& served) const {
  KUBE_ASSIGN_OR_RETURN(const Json object, DecodeStoredPart(resource_, served, projection_));
  return Collect(object, SIZE_MAX);
}

SelectorValues ValuesReader::Collect(const Json& object, size_t max_bytes) const {
  SelectorValues values;
  const auto add = [&](std::string_view key, std::string_view value) {
    values.is_partial_ |= values.bytes() + key.size() + value.size() > max_bytes;
    if (!values.is_partial_) values.Add(key, value);
  };
  for (size_t i = 0; i < field_keys_.size(); ++i)
    add(field_keys_[i], resource_.field_labels[i].value(object));
  add(FieldKey(resource_, kNamePath), StringAt(object, {"metadata", "name"}));
  add(FieldKey(resource_, kNamespacePath), StringAt(object, {"metadata", "namespace"}));
  if (const Json& labels = At(object, {"metadata", "labels"}); labels.is_object()) {
    for (const auto& [key, value] : labels.get_ref<const Json::object_t&>()) {
      if (value.is_string() && !IsFieldKey(key)) add(key, value.get_ref<const std::string&>());
    }
  }
  return values;
}

}  // namespace pintle::server::kube
