#include "object/model/cel/type.h"

#include <algorithm>
#include <array>
#include <utility>

#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr std::string_view kKindNames[] = {"null_type",
                                           "bool",
                                           "int",
                                           "uint",
                                           "double",
                                           "string",
                                           "bytes",
                                           "google.protobuf.Duration",
                                           "google.protobuf.Timestamp",
                                           "list",
                                           "map",
                                           "map",
                                           "optional_type",
                                           "opaque",
                                           "type",
                                           "dyn",
                                           "dyn",
                                           "error"};

TypePtr Share(Type type) { return std::make_shared<const Type>(std::move(type)); }

}  // namespace

const TypePtr* Type::FindField(std::string_view identifier) const {
  if (is_open) return &TypeOf(Kind::kDyn);
  const std::optional<std::string> json_name = UnescapeField(identifier);
  const auto found = json_name ? fields.find(*json_name) : fields.end();
  return found == fields.end() ? nullptr : &found->second;
}

const TypePtr& TypeOf(Kind kind) {
  static const auto& types = *[] {
    auto* all = new std::array<TypePtr, std::size(kKindNames)>;
    for (size_t i = 0; i < all->size(); ++i) (*all)[i] = Share({.kind = static_cast<Kind>(i)});
    return all;
  }();
  return types[static_cast<size_t>(kind)];
}

TypePtr ListOf(TypePtr element) { return Share({Kind::kList, {std::move(element)}}); }

TypePtr MapOf(TypePtr key, TypePtr value) {
  return Share({Kind::kMap, {std::move(key), std::move(value)}});
}

TypePtr OptionalOf(TypePtr value) { return Share({Kind::kOptional, {std::move(value)}}); }

TypePtr ObjectOf(std::string name, std::map<std::string, TypePtr, std::less<>> fields) {
  return Share({.kind = Kind::kObject, .name = std::move(name), .fields = std::move(fields)});
}

TypePtr OpaqueNamed(std::string_view name) {
  return Share({.kind = Kind::kOpaque, .name = std::string(name)});
}

bool SameType(const Type& a, const Type& b) {
  if (&a == &b) return true;
  if (a.kind != b.kind || a.name != b.name || a.variable != b.variable) return false;
  if (a.kind == Kind::kObject) return a.is_open && b.is_open;
  return std::ranges::equal(a.parameters, b.parameters,
                            [](const TypePtr& x, const TypePtr& y) { return SameType(*x, *y); });
}

std::string_view KindName(Kind kind) { return kKindNames[static_cast<size_t>(kind)]; }

std::string ToString(const Type& type) {
  if (!type.name.empty()) return type.name;
  if (type.kind == Kind::kNull) return "null";
  if (type.kind == Kind::kDuration) return "duration";
  if (type.kind == Kind::kTimestamp) return "timestamp";
  if (type.parameters.empty()) return std::string(KindName(type.kind));
  std::vector<std::string> parameters;
  parameters.reserve(type.parameters.size());
  for (const TypePtr& each : type.parameters) parameters.push_back(ToString(*each));
  return StrCat(KindName(type.kind), "(", Join(parameters, ", "), ")");
}

bool IsReservedWord(std::string_view word) {
  constexpr std::string_view kWords[] = {
      "as",       "break",   "const",  "continue", "else", "false", "for",
      "function", "if",      "import", "in",       "let",  "loop",  "namespace",
      "null",     "package", "return", "true",     "var",  "void",  "while"};
  return std::ranges::binary_search(kWords, word);
}

std::optional<std::string> UnescapeField(std::string_view identifier) {
  constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"__underscores__", "__"}, {"__dot__", "."}, {"__dash__", "-"}, {"__slash__", "/"}};
  if (identifier.size() > 4 && identifier.starts_with("__") && identifier.ends_with("__")) {
    const std::string_view word = identifier.substr(2, identifier.size() - 4);
    if (IsReservedWord(word)) return std::string(word);
  }
  std::string name;
  while (!identifier.empty()) {
    const auto* escape = std::ranges::find_if(
        kEscapes, [&](const auto& each) { return identifier.starts_with(each.first); });
    if (escape != std::end(kEscapes)) {
      name += escape->second;
      identifier.remove_prefix(escape->first.size());
      continue;
    }
    if (identifier.starts_with("__") && !identifier.starts_with("___")) return std::nullopt;
    name += identifier.front();
    identifier.remove_prefix(1);
  }
  return name;
}

}  // namespace pintle::model::cel
