#include "server/cli/past/target.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "server/cli/inspect/printable.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::cli {
namespace {

const kube::Resource* FindBuiltInType(const std::string& type, const std::string& group) {
  for (const kube::Resource& resource : kube::AllResources()) {
    const bool is_named = type == resource.plural || type == absl::AsciiStrToLower(resource.kind) ||
                          std::ranges::count(resource.short_names, type) > 0;
    if (is_named && !resource.storage_prefix.empty() && (group.empty() || group == resource.group))
      return &resource;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<Target> Target::OfObjects(const std::string& text, const std::string& name_space) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  if (parts.size() > 2 || parts.front().empty() || parts.back().empty()) {
    return base::WithAdvice(
        absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not TYPE/NAME")),
        "For an etcd key, use --etcd-key or --prefix.");
  }
  Target target;
  const std::pair<std::string, std::string> type =
      absl::StrSplit(absl::AsciiStrToLower(parts.front()), absl::MaxSplits('.', 1));
  if (type.first.empty()) return absl::InvalidArgumentError(text + " names no type");
  target.type_ = type.first;
  target.group_ = type.second;
  if (parts.size() == 2) target.name_ = parts.back();
  target.name_space_ = name_space.empty() && !target.name_.empty() ? "default" : name_space;
  const kube::Resource* const built_in = FindBuiltInType(target.type_, target.group_);
  if (built_in != nullptr) target.key_ = built_in->storage_prefix + "/";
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
      absl::StrCat(is_prefix ? "the prefix \"" : "the key \"", inspect::Printable(key), "\"");
  target.key_ = std::move(key);
  target.is_prefix_ = is_prefix;
  return target;
}

bool Target::Matches(std::string_view key) const {
  if (!is_objects()) return is_prefix_ ? key.starts_with(key_) : key == key_;
  if (!key_.empty()) return key.starts_with(key_) && MatchesName(key.substr(key_.size()));
  if (!key.starts_with(kObjectsPrefix)) return false;
  key.remove_prefix(kObjectsPrefix.size());
  const size_t first = key.find('/');
  const size_t second = key.find('/', first + 1);
  return second != std::string_view::npos &&
         MatchesCustomType(key.substr(0, first), key.substr(first + 1, second - first - 1)) &&
         MatchesName(key.substr(second + 1));
}

// `rest`: "NAME" or "NAMESPACE/NAME".
bool Target::MatchesName(std::string_view rest) const {
  if (const size_t slash = rest.find('/'); slash != std::string_view::npos) {
    if (!name_space_.empty() && rest.substr(0, slash) != name_space_) return false;
    rest.remove_prefix(slash + 1);
  }
  return name_.empty() || rest == name_;
}

// The CRD may be gone, and may come later in the archive than its objects.
bool Target::MatchesCustomType(std::string_view group, std::string_view plural) const {
  if (group.find('.') == std::string_view::npos || (!group_.empty() && group != group_))
    return false;
  return plural == type_ || plural == type_ + "s" || plural == type_ + "es" ||
         (type_.ends_with('y') && plural == type_.substr(0, type_.size() - 1) + "ies");
}

}  // namespace pintle::server::cli
