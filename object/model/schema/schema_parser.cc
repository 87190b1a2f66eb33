#include "object/model/schema/schema_parser.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "object/model/document/json_limits.h"
#include "object/model/schema/field_rules.h"

namespace pintle::model {
namespace {

absl::Status Malformed(std::string_view what, std::string_view where) {
  return absl::InvalidArgumentError(std::string(what) + ": " + std::string(where));
}

// A quoted text is one word.
std::vector<std::string> SplitWords(std::string_view text) {
  std::vector<std::string> words;
  size_t i = 0;
  while (i < text.size()) {
    const size_t start = text.find_first_not_of(' ', i);
    if (start == std::string_view::npos) break;
    const size_t quote_end = text[start] == '"' ? text.find('"', start + 1) : start;
    const size_t end = std::min(text.find(' ', quote_end), text.size());
    words.emplace_back(text.substr(start, end - start));
    i = end;
  }
  return words;
}

bool ScalarKind(std::string_view name, Field& field) {
  static constexpr std::pair<std::string_view, FieldKind> kKinds[] = {
      {"string", FieldKind::kString},
      {"bool", FieldKind::kBoolean},
      {"number", FieldKind::kNumber},
      {"quantity", FieldKind::kQuantity},
      {"intorstring", FieldKind::kIntOrString},
      {"time", FieldKind::kTime},
      {"microtime", FieldKind::kMicroTime},
      {"bytes", FieldKind::kBytes},
      {"raw", FieldKind::kRaw},
      {"int32", FieldKind::kInteger},
      {"int64", FieldKind::kInteger}};
  for (const auto& [known, kind] : kKinds) {
    if (name != known) continue;
    field.kind = kind;
    if (kind == FieldKind::kInteger) field.bits = name == "int32" ? 32 : 64;
    return true;
  }
  return false;
}

// "8", "2.6", "2?"
absl::Status ParseFieldNumber(std::string_view text, Field& field) {
  field.keeps_zero = text.ends_with('?');
  if (field.keeps_zero) text.remove_suffix(1);
  const char* at = text.data();
  const char* const end = at + text.size();
  for (uint32_t& number : field.number.path) {
    const auto read = std::from_chars(at, end, number);
    if (read.ec != std::errc() || number == 0) break;
    if (read.ptr == end) return absl::OkStatus();
    if (*read.ptr != '.') break;
    at = read.ptr + 1;
  }
  return Malformed("no field number", text);
}

// False: `word` is not about the history.
absl::StatusOr<bool> ParseHistory(std::string_view word, History& history) {
  static constexpr std::pair<std::string_view, int16_t History::*> kNumbers[] = {
      {"since=", &History::since}, {"on=", &History::on}, {"removed=", &History::removed}};
  for (const auto& [name, number] : kNumbers) {
    if (!word.starts_with(name)) continue;
    const char* const end = word.data() + word.size();
    const auto read = std::from_chars(word.data() + name.size(), end, history.*number);
    if (read.ec != std::errc() || read.ptr != end) return Malformed("not a number", word);
    return true;
  }
  if (word == "alpha") return history.is_alpha = true;
  return word.starts_with("gate=");
}

absl::Status ParseAttribute(std::string_view word, Field& field) {
  PINTLE_ASSIGN_OR_RETURN(const bool is_history, ParseHistory(word, field.history));
  if (is_history) return absl::OkStatus();
  const size_t at = word.find('=');
  if (at == std::string_view::npos) return Malformed("unknown attribute", word);
  const std::string_view name = word.substr(0, at);
  const std::string value(word.substr(at + 1));
  if (name == "strategy") {
    field.patch_strategy = value;
  } else if (name == "key") {
    field.merge_key = value;
  } else if (name == "list") {
    field.list_type = value;
  } else if (name == "listkeys") {
    field.list_map_keys = absl::StrSplit(value, ',');
  } else if (name == "map") {
    field.map_type = value;
  } else if (name == "default") {
    field.default_value = ParseJsonText(value);
    if (field.default_value.is_discarded()) field.default_value = value;
  } else if (name == "pb") {
    return ParseFieldNumber(value, field);
  } else {
    return Malformed("unknown attribute", word);
  }
  return absl::OkStatus();
}

Field MakeField(const char* name, FieldKind kind, const char* description) {
  Field field;
  field.name = name;
  field.kind = kind;
  field.description = description;
  return field;
}

absl::Status SortByNumber(Definition& definition) {
  std::vector<const Field*>& order = definition.by_number;
  order.clear();
  for (const Field& field : definition.fields) {
    if (field.number != FieldNumber{}) order.push_back(&field);
  }
  std::sort(order.begin(), order.end(),
            [](const Field* a, const Field* b) { return a->number < b->number; });
  const auto twice =
      std::adjacent_find(order.begin(), order.end(),
                         [](const Field* a, const Field* b) { return a->number == b->number; });
  return twice == order.end() ? absl::OkStatus()
                              : Malformed("field number used twice", (*twice)->name);
}

}  // namespace

absl::Status SchemaParser::ParseText(std::string_view text) {
  int number = 0;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    ++number;
    const size_t first = line.find_first_not_of(' ');
    if (first == std::string_view::npos || line[first] == '#') continue;
    const absl::Status status = ParseLine(line);
    if (!status.ok()) {
      return absl::InvalidArgumentError("line " + std::to_string(number) + " of package " +
                                        package_ + ": " + std::string(status.message()));
    }
  }
  return absl::OkStatus();
}

absl::Status SchemaParser::ParseLine(std::string_view line) {
  std::string description;
  const size_t colon = line.find(" : ");
  if (colon != std::string_view::npos) {
    description = std::string(line.substr(colon + 3));
    line = line.substr(0, colon);
  }
  const bool indented = line[0] == ' ';
  const std::vector<std::string> words = SplitWords(line);
  if (indented) return ParseField(words, std::move(description));
  if (words[0] == "package") return ParsePackage(words);
  if (words[0] == "type") return ParseType(words, std::move(description));
  return Malformed("neither package, type nor field", line);
}

absl::Status SchemaParser::ParsePackage(const std::vector<std::string>& words) {
  const bool like = words.size() > 6 && words[4] == "like";
  if (words.size() != 4 && !like) {
    return Malformed("a package has prefix, group and version", words[0]);
  }
  package_ = words[1];
  const std::vector<std::string> parts = absl::StrSplit(package_, '.');
  if (parts.size() < 2) return Malformed("too short a package", package_);
  alias_ = parts[parts.size() - 2];
  group_ = words[2] == "-" ? "" : words[2];
  version_ = words[3];
  current_ = nullptr;
  if (like) {
    likenesses_.push_back({package_.substr(0, package_.rfind('.') + 1) + words[5],
                           package_,
                           group_,
                           version_,
                           {words.begin() + 6, words.end()}});
  }
  return absl::OkStatus();
}

absl::Status SchemaParser::ParseType(const std::vector<std::string>& words,
                                     std::string description) {
  if (words.size() < 2) return Malformed("a type has a name", words[0]);
  auto definition = std::make_unique<Definition>();
  definition->short_name = words[1];
  definition->name = package_ + "." + words[1];
  definition->description = std::move(description);
  for (size_t i = 2; i < words.size(); ++i) {
    PINTLE_ASSIGN_OR_RETURN(const bool is_history, ParseHistory(words[i], definition->history));
    if (is_history) continue;
    if (constexpr std::string_view kStored = "stored="; words[i].starts_with(kStored)) {
      definition->stored_versions = absl::StrSplit(words[i].substr(kStored.size()), ',');
    } else if (words[i] == "kind") {
      definition->group = group_;
      definition->version = version_;
      definition->kind = words[1];
    } else if (words[i] == "either") {
      definition->either = true;
    } else if (words[i] == "map=atomic") {
      definition->map_type = "atomic";
    } else {
      return Malformed("unknown attribute of a type", words[i]);
    }
  }
  current_ = definition.get();
  by_alias_.emplace(alias_ + "." + words[1], current_);
  return Add(std::move(definition));
}

absl::Status SchemaParser::Add(std::unique_ptr<Definition> definition) {
  if (!by_name_.emplace(definition->name, definition.get()).second) {
    return Malformed("defined twice", definition->short_name);
  }
  definitions_.push_back(std::move(definition));
  return absl::OkStatus();
}

absl::Status SchemaParser::ParseField(const std::vector<std::string>& words,
                                      std::string description) {
  if (current_ == nullptr || words.size() < 2) return Malformed("a field has a type", words[0]);
  Field field;
  field.name = words[0];
  if (field.name.ends_with('!')) {
    field.name.pop_back();
    field.required = true;
  }
  field.description = std::move(description);
  PINTLE_RETURN_IF_ERROR(ParseFieldType(words[1], field));
  FieldRules rules;
  bool has_rules = false;
  for (size_t i = 2; i < words.size();) {
    PINTLE_ASSIGN_OR_RETURN(const size_t taken, ParseFieldRule(std::span(words).subspan(i), rules));
    if (taken == 0) PINTLE_RETURN_IF_ERROR(ParseAttribute(words[i], field));
    has_rules = has_rules || taken > 0;
    i += std::max<size_t>(taken, 1);
  }
  if (has_rules) field.rules = std::make_shared<const FieldRules>(std::move(rules));
  (field.history.removed == 0 ? current_->fields : current_->removed_fields)
      .push_back(std::move(field));
  return absl::OkStatus();
}

absl::Status SchemaParser::ParseFieldType(std::string_view text, Field& field) {
  if (text.starts_with("[]")) {
    field.shape = FieldShape::kList;
    text.remove_prefix(2);
  } else if (text.starts_with("map[") && text.ends_with("]")) {
    field.shape = FieldShape::kMap;
    text = text.substr(4, text.size() - 5);
  }
  if (field.shape == FieldShape::kMap && text == "[]string") {
    field.kind = FieldKind::kStrings;
    return absl::OkStatus();
  }
  if (ScalarKind(text, field)) return absl::OkStatus();
  if (text.empty() || text.find_first_of("[]") != std::string_view::npos) {
    return Malformed("no such type", text);
  }
  field.kind = FieldKind::kObject;
  references_.push_back({current_, field.name, std::string(text)});
  return absl::OkStatus();
}

// The type of that name, made like the other version's when this one has none of its own.
absl::StatusOr<Definition*> SchemaParser::CopyType(const Likeness& likeness,
                                                   const std::string& name) {
  const auto own = by_name_.find(likeness.to + "." + name);
  if (own != by_name_.end()) return own->second;
  const auto original = by_name_.find(likeness.from + "." + name);
  if (original == by_name_.end()) {
    return Malformed("no such definition", likeness.from + "." + name);
  }
  auto copy = std::make_unique<Definition>(*original->second);
  copy->name = likeness.to + "." + name;
  if (!copy->kind.empty()) {
    copy->group = likeness.group;
    copy->version = likeness.version;
  }
  const size_t known = references_.size();
  for (size_t i = 0; i < known; ++i) {
    if (references_[i].owner != original->second) continue;
    references_.push_back({copy.get(), references_[i].field, references_[i].target});
  }
  Definition* made = copy.get();
  PINTLE_RETURN_IF_ERROR(Add(std::move(copy)));
  return made;
}

absl::Status SchemaParser::CopyKinds(const Likeness& likeness) {
  std::vector<std::string> wanted = likeness.kinds;
  std::set<const Definition*> seen;
  while (!wanted.empty()) {
    const std::string name = std::move(wanted.back());
    wanted.pop_back();
    PINTLE_ASSIGN_OR_RETURN(const Definition* type, CopyType(likeness, name));
    if (!seen.insert(type).second) continue;
    for (const Reference& reference : references_) {
      const bool of_package = reference.target.find('.') == std::string::npos;
      if (reference.owner == type && of_package) wanted.push_back(reference.target);
    }
  }
  return absl::OkStatus();
}

absl::Status SchemaParser::Resolve() {
  for (const Reference& reference : references_) {
    Definition& owner = *reference.owner;
    const bool of_package = reference.target.find('.') == std::string::npos;
    const std::string name =
        of_package ? owner.name.substr(0, owner.name.rfind('.') + 1) + reference.target
                   : reference.target;
    const auto& names = of_package ? by_name_ : by_alias_;
    const auto target = names.find(name);
    if (target == names.end()) return Malformed("no such definition", name);
    for (Field& field : owner.fields) {
      if (field.name == reference.field) field.definition = target->second;
    }
  }
  return absl::OkStatus();
}

void SchemaParser::AddListKinds() {
  const auto list_meta = by_alias_.find("meta.ListMeta");
  const auto object_meta = by_alias_.find("meta.ObjectMeta");
  if (list_meta == by_alias_.end() || object_meta == by_alias_.end()) return;
  std::vector<std::unique_ptr<Definition>> lists;
  for (const auto& item : definitions_) {
    const Field* metadata = item->FindField("metadata");
    if (item->kind.empty() || metadata == nullptr || metadata->definition != object_meta->second) {
      continue;
    }
    auto list = std::make_unique<Definition>(*item);
    list->name += "List";
    list->short_name += "List";
    list->kind += "List";
    list->map_type.clear();
    list->removed_fields.clear();
    list->stored_versions.clear();
    list->description = "A list of objects of kind " + item->kind + ".";
    Field items = MakeField("items", FieldKind::kObject, "The objects.");
    items.shape = FieldShape::kList;
    items.definition = item.get();
    items.required = true;
    items.number = FieldNumber().Then(2);
    Field meta = MakeField("metadata", FieldKind::kObject, "Metadata of the list.");
    meta.definition = list_meta->second;
    meta.number = FieldNumber().Then(1);
    list->fields = {*item->FindField("apiVersion"), items, *item->FindField("kind"), meta};
    list->SortFields();
    lists.push_back(std::move(list));
  }
  for (auto& list : lists) definitions_.push_back(std::move(list));
}

absl::StatusOr<Schema> SchemaParser::Finish() {
  for (const Likeness& likeness : likenesses_) PINTLE_RETURN_IF_ERROR(CopyKinds(likeness));
  for (auto& definition : definitions_) {
    definition->SortFields();
    const auto twice =
        std::adjacent_find(definition->fields.begin(), definition->fields.end(),
                           [](const Field& a, const Field& b) { return a.name == b.name; });
    if (twice != definition->fields.end()) return Malformed("field defined twice", twice->name);
  }
  PINTLE_RETURN_IF_ERROR(Resolve());
  Schema schema;
  AddListKinds();
  for (auto& definition : definitions_) {
    PINTLE_RETURN_IF_ERROR(SortByNumber(*definition));
    const Definition* made = definition.get();
    schema.by_name_.emplace(made->name, made);
    schema.sorted_.push_back(made);
    if (!made->kind.empty()) {
      schema.by_kind_.emplace(made->group + "/" + made->version + "/" + made->kind, made);
    }
    schema.owned_.push_back(std::move(definition));
  }
  std::sort(schema.sorted_.begin(), schema.sorted_.end(),
            [](const Definition* a, const Definition* b) { return a->name < b->name; });
  return schema;
}

}  // namespace pintle::model
