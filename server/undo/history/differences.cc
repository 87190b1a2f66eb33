#include "server/undo/history/differences.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "object/dotted_path.h"
#include "server/activity/printable.h"

namespace pintle::server::undo {
namespace {

using Leaves = std::map<std::string, std::string>;

void AddLeaves(const nlohmann::json& value, const std::string& path, Leaves& leaves) {
  if (path == "metadata.managedFields" || path == "metadata.resourceVersion") return;
  if (value.is_structured() && value.empty()) {
    leaves[path] = value.dump();  // a NetworkPolicy's empty rule allows everything
  } else if (value.is_object()) {
    for (const auto& member : value.items())
      AddLeaves(member.value(), absl::StrCat(path, path.empty() ? "" : ".", member.key()), leaves);
  } else if (value.is_array()) {
    for (size_t i = 0; i < value.size(); ++i)
      AddLeaves(value[i], absl::StrCat(path, "[", i, "]"), leaves);
  } else if (!value.is_null()) {
    leaves[path] = value.dump(-1, ' ', /*ensure_ascii=*/true);
  }
}

// The part of a long value in which it begins to differ from `other`.
std::string ExcerptOfValue(const std::string& value, const std::string& other) {
  constexpr size_t kMaxShownBytes = 100;
  constexpr size_t kContextBytes = 30;
  if (value.size() <= kMaxShownBytes) return value;
  const auto same = static_cast<size_t>(
      std::mismatch(value.begin(), value.end(), other.begin(), other.end()).first - value.begin());
  const size_t begin = same + kContextBytes > kMaxShownBytes ? same - kContextBytes : 0;
  return absl::StrCat(begin > 0 ? "..." : "", value.substr(begin, kMaxShownBytes),
                      begin + kMaxShownBytes < value.size() ? "..." : "");
}

}  // namespace

std::string FieldDifference::Text() const {
  return absl::StrCat(activity::PrintableWhole(path), ": ", before.value_or("(none)"), " -> ",
                      after.value_or("(none)"));
}

nlohmann::json FieldDifference::ToJson() const {
  nlohmann::json json = {{"path", path}};
  if (before) json["before"] = *before;
  if (after) json["after"] = *after;
  return json;
}

std::vector<FieldDifference> ObjectDifferences(const nlohmann::json& before,
                                               const nlohmann::json& after, bool shows_all) {
  Leaves old_leaves;
  Leaves new_leaves;
  AddLeaves(before, "", old_leaves);
  AddLeaves(after, "", new_leaves);
  const bool is_secret = Str(after, "kind") == "Secret" && Str(after, "apiVersion") == "v1";
  const auto shown = [&](const Leaves& leaves, const Leaves& others,
                         const std::string& path) -> std::optional<std::string> {
    const auto leaf = leaves.find(path);
    if (leaf == leaves.end()) return std::nullopt;
    if (shows_all) return leaf->second;
    // kubectl apply copies the values into an annotation.
    if (is_secret && (path.starts_with("data.") || path.starts_with("stringData.") ||
                      path.starts_with("metadata.annotations.")))
      return "(hidden)";
    return ExcerptOfValue(leaf->second, others.contains(path) ? others.at(path) : "");
  };
  Leaves changed;
  std::ranges::set_symmetric_difference(old_leaves, new_leaves,
                                        std::inserter(changed, changed.end()));
  std::vector<FieldDifference> fields;
  for (const auto& [path, value] : changed)
    fields.push_back(
        {path, shown(old_leaves, new_leaves, path), shown(new_leaves, old_leaves, path)});
  return fields;
}

std::string ManagerOfChange(const nlohmann::json& before, const nlohmann::json& after) {
  const nlohmann::json& earlier = Array(before, "metadata.managedFields");
  const auto time_of_same = [&](const nlohmann::json& entry) {
    for (const nlohmann::json& each : earlier) {
      if (At(each, "manager") == At(entry, "manager") &&
          At(each, "operation") == At(entry, "operation") &&
          At(each, "subresource") == At(entry, "subresource"))
        return std::string(Str(each, "time"));
    }
    return std::string("none");
  };
  // An entry also changes when it loses a field to another manager, but its time does not.
  std::set<std::string> managers;
  for (const nlohmann::json& entry : Array(after, "metadata.managedFields")) {
    if (time_of_same(entry) != Str(entry, "time")) managers.emplace(Str(entry, "manager"));
  }
  return managers.size() == 1 ? *managers.begin() : "";
}

}  // namespace pintle::server::undo
