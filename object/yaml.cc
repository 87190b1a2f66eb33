#include "object/yaml.h"

#include <yaml.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/escaping.h"
#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "object/text.h"

namespace pintle::inline object {
namespace {

using YamlKind = YamlNode::Kind;

constexpr std::string_view kYamlTagPrefix = "tag:yaml.org,2002:";
constexpr size_t kMaxRepeatedKeys = 100;

std::string_view YamlString(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

YamlKind KindOfScalar(const YamlScalar& value) {
  if (std::holds_alternative<std::nullptr_t>(value)) return YamlKind::kNull;
  if (std::holds_alternative<bool>(value)) return YamlKind::kBool;
  return std::holds_alternative<std::string_view>(value) ? YamlKind::kString : YamlKind::kNumber;
}

bool IsNotFinite(std::string_view text) {
  if (text.size() != 4 && text.size() != 5) return false;
  const std::string lower = Lower(text);
  return lower == ".nan" || lower == ".inf" || lower == "+.inf" || lower == "-.inf";
}

// Builds the nodes from the parser's events. An alias shares the parts of its anchor's node.
class YamlBuilder {
 public:
  YamlBuilder(size_t text_bytes, const YamlOptions& options, YamlStream& stream)
      : options_(options), stream_(stream), spent_bytes_(text_bytes) {}

  // No call may follow an error.
  absl::Status Take(const yaml_event_t& event) {
    line_ = static_cast<int>(event.start_mark.line) + 1;
    switch (event.type) {
      case YAML_SCALAR_EVENT:
        return Scalar(event);
      case YAML_ALIAS_EVENT:
        return Alias(YamlString(event.data.alias.anchor));
      case YAML_SEQUENCE_START_EVENT:
        return Open(YamlKind::kList, event.data.sequence_start.anchor);
      case YAML_MAPPING_START_EVENT:
        return Open(YamlKind::kMap, event.data.mapping_start.anchor);
      case YAML_SEQUENCE_END_EVENT:
      case YAML_MAPPING_END_EVENT:
        return Close();
      default:
        return absl::OkStatus();
    }
  }

 private:
  // A node, with the size and depth that it would have if its aliases were written out.
  struct Measured {
    YamlNode node;
    size_t bytes = 2;
    int depth = 0;
  };
  using Anchor = std::shared_ptr<std::optional<Measured>>;  // without a value while it is open

  // A list or map that is still open.
  struct Level {
    enum class Next { kKey, kValue, kMerge };
    Measured whole;
    Anchor anchor;
    std::vector<YamlNode> items{};
    std::vector<YamlEntry> entries{};
    std::map<std::string_view, size_t> last_of_key{};
    Next next = Next::kKey;
    YamlEntry pending{};
  };

  absl::Status Error(std::string_view why) const {
    return absl::InvalidArgumentError(
        options_.has_upstream_errors ? std::string(why) : StrCat("line ", line_, ": ", why));
  }

  absl::Status Spend(size_t bytes) {
    spent_bytes_ += bytes;
    if (spent_bytes_ <= options_.max_bytes) return absl::OkStatus();
    return absl::ResourceExhaustedError(
        StrCat("line ", line_, ": aliases expand to more than ", options_.max_bytes, " bytes"));
  }

  template <typename Part>
  const Part* Keep(const Part* parts, size_t count) {
    if (count == 0) return nullptr;
    Part* const kept = std::pmr::polymorphic_allocator<Part>(stream_.memory.get()).allocate(count);
    std::uninitialized_copy_n(parts, count, kept);
    return kept;
  }

  std::string_view KeepText(std::string_view text) {
    return {Keep(text.data(), text.size()), text.size()};
  }

  Anchor Define(const yaml_char_t* name) {
    if (name == nullptr) return nullptr;
    return anchors_[std::string(YamlString(name))] = std::make_shared<std::optional<Measured>>();
  }

  YamlNode ScalarNode(YamlKind kind, std::string_view text) {
    return {kind, line_, KeepText(text).data(), text.size()};
  }

  // `type`: "int" for !!int; empty for a plain scalar without a tag.
  absl::StatusOr<YamlNode> Resolve(std::string_view type, std::string_view text) {
    if (type == "binary") {
      std::string packed(text), bytes;
      std::erase_if(packed, [](char c) { return c == '\n' || c == ' '; });
      if (packed.size() % 4 != 0 || !absl::Base64Unescape(packed, &bytes))
        return Error("!!binary value contains invalid base64 data");
      const std::string valid = base::ParseJson(base::DumpJson(bytes)).get<std::string>();
      return ScalarNode(YamlKind::kString, valid);
    }
    if (!type.empty() && type != "int" && type != "float" && type != "bool" && type != "null")
      return ScalarNode(YamlKind::kString, text);
    if (IsNotFinite(text)) return Error(StrCat("unsupported value: ", text));
    const YamlScalar value = PlainYamlScalar(text);
    const YamlKind kind = KindOfScalar(value);
    const YamlKind tagged = type == "null"   ? YamlKind::kNull
                            : type == "bool" ? YamlKind::kBool
                                             : YamlKind::kNumber;
    if (!type.empty() &&
        (kind != tagged || (type == "int" && std::holds_alternative<double>(value))))
      return Error(StrCat("cannot decode !!str `", text, "` as a !!", type));
    return ScalarNode(kind, kind == YamlKind::kNull ? "" : text);
  }

  absl::Status Scalar(const yaml_event_t& event) {
    const auto& scalar = event.data.scalar;
    const std::string_view text(reinterpret_cast<const char*>(scalar.value), scalar.length);
    const std::string_view tag = YamlString(scalar.tag);
    std::string_view type = tag.empty() && scalar.style == YAML_PLAIN_SCALAR_STYLE ? "" : "str";
    if (tag.starts_with(kYamlTagPrefix)) type = tag.substr(kYamlTagPrefix.size());
    if (text == "<<" && (type.empty() || type == "merge") && !levels_.empty() &&
        levels_.back().whole.node.is_map() && levels_.back().next == Level::Next::kKey) {
      levels_.back().next = Level::Next::kMerge;
      return absl::OkStatus();
    }
    PINTLE_ASSIGN_OR_RETURN(const YamlNode node, Resolve(type, text));
    return Add({node, text.size() + 2}, Define(scalar.anchor));
  }

  absl::Status Alias(std::string_view name) {
    const auto found = anchors_.find(name);
    if (found == anchors_.end()) return Error(StrCat("unknown anchor '", name, "' referenced"));
    if (!*found->second) return Error(StrCat("anchor '", name, "' value contains itself"));
    const Measured& target = **found->second;
    if (static_cast<int>(levels_.size()) + target.depth > kMaxYamlDepth)
      return Error("exceeded max depth");
    PINTLE_RETURN_IF_ERROR(Spend(target.bytes));
    return Add(target, nullptr);
  }

  absl::Status Open(YamlKind kind, const yaml_char_t* anchor) {
    if (static_cast<int>(levels_.size()) >= kMaxYamlDepth) return Error("exceeded max depth");
    levels_.push_back({.whole = {.node = {kind, line_}, .depth = 1}, .anchor = Define(anchor)});
    return absl::OkStatus();
  }

  absl::Status Close() {
    Level done = std::move(levels_.back());
    levels_.pop_back();
    YamlNode& node = done.whole.node;
    if (node.is_map()) {
      node.size = done.entries.size();
      node.parts = Keep(done.entries.data(), node.size);
    } else {
      node.size = done.items.size();
      node.parts = Keep(done.items.data(), node.size);
    }
    return Add(done.whole, done.anchor);
  }

  absl::Status Add(const Measured& part, const Anchor& anchor) {
    if (anchor != nullptr) *anchor = part;
    if (levels_.empty()) {
      stream_.documents.push_back(part.node);
      return absl::OkStatus();
    }
    Level& level = levels_.back();
    level.whole.bytes += part.bytes + 1;
    level.whole.depth = std::max(level.whole.depth, part.depth + 1);
    if (level.whole.node.is_list()) {
      level.items.push_back(part.node);
    } else if (level.next == Level::Next::kKey) {
      return AddKey(level, part.node);
    } else if (std::exchange(level.next, Level::Next::kKey) == Level::Next::kMerge) {
      return Merge(level, part.node);
    } else {
      level.pending.value = part.node;
      Set(level, level.pending);
    }
    return absl::OkStatus();
  }

  // Keys are strings, as in JSON: `yes: 1` has the key "true".
  absl::Status AddKey(Level& level, const YamlNode& key) {
    const auto as_json = [&key] { return base::DumpJson(YamlToJson<nlohmann::json>(key)); };
    if (key.is_null() || key.is_list() || key.is_map())
      return Error("invalid map key: " + as_json());
    level.pending.key = key.kind == YamlKind::kString ? key.text() : KeepText(as_json());
    level.pending.line = line_;
    level.next = Level::Next::kValue;
    return absl::OkStatus();
  }

  // A merged key may be set again. Any other key that is set again is repeated.
  void Set(Level& level, const YamlEntry& entry) {
    const auto [last, is_new] = level.last_of_key.try_emplace(entry.key, 0);
    if (!is_new && level.entries[last->second].is_merged) {
      level.entries[last->second] = entry;
      return;
    }
    if (!is_new && stream_.repeated_keys.size() < kMaxRepeatedKeys)
      stream_.repeated_keys.push_back(
          StrCat("line ", entry.line, ": key ", Quoted(entry.key), " already set in map"));
    last->second = level.entries.size();
    level.entries.push_back(entry);
  }

  // Of several maps, the first wins.
  absl::Status Merge(Level& level, const YamlNode& value) {
    constexpr size_t kBytesPerMergedKey = 4;  // nested merges copy the same entries many times
    const std::span<const YamlNode> maps =
        value.is_list() ? value.items() : std::span<const YamlNode>(&value, 1);
    for (auto map = maps.rbegin(); map != maps.rend(); ++map) {
      if (!map->is_map()) return Error("map merge requires map or sequence of maps as the value");
      PINTLE_RETURN_IF_ERROR(Spend(map->entries().size() * kBytesPerMergedKey));
      for (const YamlEntry& entry : map->entries())
        Set(level, {entry.key, entry.line, /*is_merged=*/true, entry.value});
    }
    return absl::OkStatus();
  }

  const YamlOptions& options_;
  YamlStream& stream_;
  size_t spent_bytes_;
  int line_ = 0;  // of the current event
  std::vector<Level> levels_;
  std::map<std::string, Anchor, std::less<>> anchors_;
};

std::string SyntaxError(const yaml_parser_t& parser, std::string_view text,
                        const YamlOptions& options) {
  const char* const problem = parser.problem == nullptr ? "out of memory" : parser.problem;
  if (parser.error == YAML_READER_ERROR) {
    const std::string_view before = text.substr(0, parser.problem_offset);
    return StrCat("line ", std::ranges::count(before, '\n') + 1, ": ", problem);
  }
  const size_t line = parser.problem_mark.line, context_line = parser.context_mark.line;
  if (options.has_upstream_errors) {
    const size_t named =
        line == 0 ? context_line : line + (parser.error == YAML_SCANNER_ERROR ? 1 : 0);
    return named == 0 ? problem : StrCat("line ", named, ": ", problem);
  }
  if (parser.context == nullptr || context_line == line)
    return StrCat("line ", line + 1, ": ", problem);
  // An unclosed quote or a missing colon is noticed only on a later line.
  if (Contains(parser.context, "quoted scalar") || Contains(parser.context, "simple key"))
    return StrCat("line ", context_line + 1, ": ", parser.context, ", ", problem, " in line ",
                  line + 1);
  return StrCat("line ", line + 1, ": ", problem, " ", parser.context, " from line ",
                context_line + 1);
}

}  // namespace

std::string_view YamlNode::text() const {
  return {static_cast<const char*>(parts), is_list() || is_map() ? 0 : size};
}

YamlScalar YamlNode::scalar() const {
  return kind == Kind::kString ? YamlScalar(text()) : PlainYamlScalar(text());
}

std::span<const YamlNode> YamlNode::items() const {
  return {static_cast<const YamlNode*>(parts), is_list() ? size : 0};
}

std::span<const YamlEntry> YamlNode::entries() const {
  return {static_cast<const YamlEntry*>(parts), is_map() ? size : 0};
}

const YamlEntry* YamlNode::Find(std::string_view key) const {
  const YamlEntry* found = nullptr;
  for (const YamlEntry& entry : entries()) {
    if (entry.key == key) found = &entry;
  }
  return found;
}

YamlNode YamlNode::operator[](std::string_view key) const {
  const YamlEntry* const entry = Find(key);
  return entry == nullptr ? YamlNode() : entry->value;
}

YamlNode YamlStream::FirstDocument() const {
  const auto first = std::ranges::find_if_not(documents, &YamlNode::is_null);
  return first == documents.end() ? YamlNode() : *first;
}

absl::StatusOr<YamlStream> ReadYaml(std::string_view text, const YamlOptions& options) {
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return absl::InternalError("out of memory");
  const absl::Cleanup delete_parser = [&] { yaml_parser_delete(&parser); };
  // libyaml asserts that its input is not null, which that of an empty view may be.
  const char* const input = text.empty() ? "" : text.data();
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(input), text.size());
  YamlStream stream;
  stream.memory = std::make_unique<std::pmr::monotonic_buffer_resource>();
  YamlBuilder builder(text.size(), options, stream);
  while (true) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0)
      return absl::InvalidArgumentError(SyntaxError(parser, text, options));
    const absl::Cleanup delete_event = [&] { yaml_event_delete(&event); };
    if (event.type == YAML_STREAM_END_EVENT) return stream;
    PINTLE_RETURN_IF_ERROR(builder.Take(event));
  }
}

}  // namespace pintle::inline object
