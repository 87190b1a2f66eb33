#include "server/undo/history/target.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "base/check.h"
#include "object/model/kinds/resource.h"
#include "server/activity/printable.h"

namespace pintle::server::undo {
namespace {

const model::Resource* FindBuiltInType(const std::string& type, const std::string& group) {
  for (const model::Resource& resource : model::AllResources()) {
    const bool is_named = type == resource.plural || type == absl::AsciiStrToLower(resource.kind) ||
                          std::ranges::count(resource.short_names, type) > 0;
    if (is_named && !resource.storage_prefix.empty() && (group.empty() || group == resource.group))
      return &resource;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<Target> Target::OfObjects(const std::string& text, const std::string& name_space,
                                         const ObjectKeys& keys) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  if (parts.size() > 2 || parts.front().empty() || parts.back().empty()) {
    return base::WithAdvice(
        absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not TYPE/NAME")),
        "For an etcd key, use --etcd-key or --prefix.");
  }
  // A name may have these characters, but a type has none, so it would match nothing.
  if (parts.front().find_first_of(" \t\n;") != std::string::npos)
    return absl::InvalidArgumentError(absl::StrCat("\"", text, "\": only commas separate types"));
  Target target;
  const std::pair<std::string, std::string> type =
      absl::StrSplit(absl::AsciiStrToLower(parts.front()), absl::MaxSplits('.', 1));
  if (type.first.empty()) return absl::InvalidArgumentError(text + " names no type");
  target.keys_ = keys;
  target.type_ = type.first;
  target.group_ = type.second;
  if (parts.size() == 2) target.name_ = parts.back();
  target.name_space_ = name_space.empty() && !target.name_.empty() ? "default" : name_space;
  const model::Resource* const built_in = FindBuiltInType(target.type_, target.group_);
  if (built_in != nullptr)
    target.key_ = keys.KeyOf({built_in->storage_prefix.substr(kDefaultKeyRoot.size())});
  const bool is_namespaced = built_in != nullptr ? built_in->namespaced : !name_space.empty();
  target.may_be_cluster_scoped_ = !is_namespaced;
  target.text_ = text;
  if (is_namespaced && !target.name_space_.empty())
    target.text_ += " in the namespace " + target.name_space_;
  return target;
}

Target Target::OfKey(std::string key, bool is_prefix) {
  Target target;
  target.text_ =
      absl::StrCat(is_prefix ? "the prefix \"" : "the key \"", activity::Printable(key), "\"");
  target.key_ = std::move(key);
  target.is_prefix_ = is_prefix;
  return target;
}

Target Target::Between(std::string first, std::string end) const {
  PINTLE_CHECK(is_prefix_, "objects depend on each other, so only plain keys are divided");
  Target part = *this;
  part.first_ = std::move(first);
  part.end_ = std::move(end);
  return part;
}

bool Target::Matches(std::string_view key) const {
  if (is_prefix_) return key >= first_ && (end_.empty() || key < end_) && key.starts_with(key_);
  if (!is_objects()) return key == key_;
  if (!key.starts_with(key_) || !key.ends_with(name_)) return false;
  const std::optional<ObjectKey> object = keys_.Parse(key);
  return object && (!key_.empty() || MatchesCustomType(object->resource)) &&
         (name_.empty() || object->name == name_) &&
         (name_space_.empty() || object->name_space.empty() || object->name_space == name_space_);
}

// The CRD may be gone, and may come later in the archive than its objects.
bool Target::MatchesCustomType(std::string_view resource) const {
  const size_t slash = resource.find('/');
  if (slash == std::string_view::npos) return group_.empty() && resource == type_;
  const std::string_view group = resource.substr(0, slash);
  const std::string_view plural = resource.substr(slash + 1);
  if (group.find('.') == std::string_view::npos || (!group_.empty() && group != group_))
    return false;
  return plural == type_ || plural == type_ + "s" || plural == type_ + "es" ||
         (type_.ends_with('y') && plural == type_.substr(0, type_.size() - 1) + "ies");
}

}  // namespace pintle::server::undo
