#include "object/model/kinds/structural/field_path.h"

#include <optional>

#include "object/model/kinds/field_error.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// Takes ".name" or "['name']" from the front.
std::optional<std::string> TakePathStep(std::string_view& path) {
  if (path.starts_with('.')) {
    const std::string_view name = path.substr(1, path.find_first_of(".[]", 1) - 1);
    path.remove_prefix(1 + name.size());
    return name.empty() ? std::nullopt : std::optional(std::string(name));
  }
  if (!path.starts_with("['")) return std::nullopt;
  constexpr std::string_view kEscapes = "abfnrtv'\\", kMeanings = "\a\b\f\n\r\t\v'\\";
  std::string name;
  for (path.remove_prefix(2); path.size() >= 2 && path[0] != '\''; path.remove_prefix(1)) {
    if (path[0] != '\\') {
      name += path[0];
      continue;
    }
    path.remove_prefix(1);
    const size_t escape = kEscapes.find(path[0]);
    if (escape == std::string_view::npos) return std::nullopt;
    name += kMeanings[escape];
  }
  if (!path.starts_with("']")) return std::nullopt;
  path.remove_prefix(2);
  return name;
}

}  // namespace

absl::StatusOr<FieldPath> ResolveFieldPath(const StructuralSchema& from, std::string_view path) {
  FieldPath resolved{"", &from};
  while (!path.empty()) {
    const std::string_view rest = path;
    const std::optional<std::string> name = TakePathStep(path);
    if (!name) return absl::InvalidArgumentError(StrCat("expected [ or . but got: ", rest));
    const bool is_map = resolved.schema->properties.empty();
    resolved.text = is_map ? Keyed(resolved.text, *name) : ChildPath(resolved.text, *name);
    resolved.schema = resolved.schema->FindMember(*name);
    if (resolved.schema == nullptr)
      return absl::InvalidArgumentError("does not refer to a valid field");
  }
  return resolved;
}

}  // namespace pintle::model
