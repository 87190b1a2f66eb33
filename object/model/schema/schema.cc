#include "object/model/schema/schema.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "base/check.h"
#include "base/status_macros.h"
#include "object/model/schema/definition_texts.h"
#include "object/model/schema/message_table.h"
#include "object/model/schema/schema_parser.h"

namespace pintle::model {

namespace {

// In the order of the names themselves.
uint64_t NameHeadOf(std::string_view name) {
  uint64_t head = 0;
  if (name.size() >= 4) {  // two loads, which may overlap
    const size_t second = std::min(name.size(), sizeof head) - 4;
    uint32_t halves[2];
    std::memcpy(&halves[0], name.data(), 4);
    std::memcpy(&halves[1], name.data() + second, 4);
    head = halves[0] | uint64_t{halves[1]} << (8 * second);
  } else {
    for (size_t i = 0; i < name.size(); ++i)
      head |= uint64_t{static_cast<uint8_t>(name[i])} << (8 * i);
  }
  return __builtin_bswap64(head);
}

}  // namespace

void Definition::SortFields() {
  std::sort(fields.begin(), fields.end(),
            [](const Field& a, const Field& b) { return a.name < b.name; });
  heads.clear();
  for (const Field& field : fields) heads.push_back(NameHeadOf(field.name));
}

// Looks at names only where the heads agree: fields lie far apart, and each look is a miss.
const Field* Definition::FindField(std::string_view field) const {
  PINTLE_CHECK(heads.size() == fields.size(), "fields that were not sorted");
  const uint64_t head = NameHeadOf(field);
  // Without branches, which a binary search would mispredict half of the time.
  auto at = heads.begin();
  for (size_t count = heads.size(); count > 1; count -= count / 2) {
    const auto half = static_cast<ptrdiff_t>(count / 2);
    at += at[half - 1] < head ? half : 0;
  }
  for (; at != heads.end() && *at == head; ++at) {
    const Field& found = fields[static_cast<size_t>(at - heads.begin())];
    if (found.name.size() != field.size()) continue;
    if (field.size() <= sizeof head || found.name == field) return &found;
  }
  return nullptr;
}

size_t FieldNumber::depth() const {
  return static_cast<size_t>(std::find(path.begin(), path.end(), 0U) - path.begin());
}

FieldNumber FieldNumber::Then(uint32_t number) const {
  FieldNumber longer = *this;
  if (depth() < path.size()) longer.path[depth()] = number;
  return longer;
}

bool FieldNumber::StartsWith(const FieldNumber& outer) const {
  return std::equal(path.begin(), path.begin() + static_cast<ptrdiff_t>(outer.depth()),
                    outer.path.begin());
}

const Field* Definition::FindNumber(const FieldNumber& place) const {
  const auto found = std::lower_bound(
      by_number.begin(), by_number.end(), place,
      [](const Field* field, const FieldNumber& wanted) { return field->number < wanted; });
  return found == by_number.end() || !(*found)->number.StartsWith(place) ? nullptr : *found;
}

absl::StatusOr<Schema> Schema::Parse(const std::vector<std::string_view>& texts) {
  SchemaParser parser;
  for (std::string_view text : texts) PINTLE_RETURN_IF_ERROR(parser.ParseText(text));
  PINTLE_ASSIGN_OR_RETURN(Schema schema, parser.Finish());
  MessageTable::Make(schema.owned_);
  return schema;
}

const Definition* Schema::Find(std::string_view name) const {
  const auto it = by_name_.find(name);
  return it == by_name_.end() ? nullptr : it->second;
}

const Definition* Schema::FindByKind(std::string_view group, std::string_view version,
                                     std::string_view kind) const {
  std::string key(group);
  key.append("/").append(version).append("/").append(kind);
  const auto it = by_kind_.find(key);
  return it == by_kind_.end() ? nullptr : it->second;
}

const Definition* Schema::FindByKind(std::string_view api_version, std::string_view kind) const {
  const size_t slash = api_version.find('/');
  if (slash == std::string_view::npos) return FindByKind("", api_version, kind);
  return FindByKind(api_version.substr(0, slash), api_version.substr(slash + 1), kind);
}

const Schema& BuiltInSchema() {
  static const Schema& schema = *[] {
    absl::StatusOr<Schema> parsed = Schema::Parse(DefinitionTexts());
    PINTLE_CHECK(parsed.ok(), std::string(parsed.status().message()));
    return new Schema(*std::move(parsed));
  }();
  return schema;
}

MergeRule FindMergeRule(const Definition* definition, std::string_view field_name) {
  MergeRule rule;
  if (definition == nullptr) return rule;
  const Field* field = definition->FindField(field_name);
  if (field == nullptr) return rule;
  if (field->shape != FieldShape::kMap) rule.element = field->definition;
  rule.retain_keys = field->retains_keys();
  if (field->shape == FieldShape::kList && field->merges()) {
    rule.merge_list = true;
    rule.merge_key = field->merge_key;
  }
  return rule;
}

}  // namespace pintle::model
