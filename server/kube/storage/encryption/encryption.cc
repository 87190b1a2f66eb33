#include "server/kube/storage/encryption/encryption.h"

#include <algorithm>
#include <array>
#include <functional>
#include <future>
#include <utility>

#include "object/model/kinds/resource.h"
#include "object/storage_key.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// What lies under "/registry/pods", by that name; of kinds with several groups the one that is
// stored.
using Places = std::map<std::string, GroupResource, std::less<>>;
const Places& BuiltInPlaces() {
  static const Places* const places = [] {
    auto* made = new Places;
    for (const Resource& row : AllResources()) {
      if (row.storage_prefix.empty()) continue;
      const std::string& stored = row.stored_api_version;
      const size_t slash = stored.find('/');
      const std::string stored_group = slash == std::string::npos ? "" : stored.substr(0, slash);
      made->try_emplace(row.storage_prefix,
                        GroupResource{stored.empty() ? row.group : stored_group, row.plural});
    }
    return made;
  }();
  return *places;
}

// The first of them that the file has decides.
std::array<GroupResource, 3> RulesOfKind(const GroupResource& kind) {
  return {kind, GroupResource{kind.group, "*"}, GroupResource{"*", "*"}};
}

}  // namespace

std::string_view ResourcePrefixOf(std::string_view key) {
  if (!key.starts_with(kDefaultKeyRoot)) return {};
  const std::string_view resource = ResourceOfKeyPath(key.substr(kDefaultKeyRoot.size()));
  const std::string_view place = key.substr(0, kDefaultKeyRoot.size() + resource.size());
  const bool is_custom = Contains(FirstKeySegment(resource), ".");
  return is_custom || BuiltInPlaces().contains(place) ? key.substr(0, place.size() + 1) : "";
}

GroupResource ResourceAt(std::string_view key) {
  std::string_view place = ResourcePrefixOf(key);
  if (place.empty()) return {};
  place.remove_suffix(1);
  if (const auto found = BuiltInPlaces().find(place); found != BuiltInPlaces().end())
    return found->second;
  place.remove_prefix(kDefaultKeyRoot.size());
  const size_t slash = place.find('/');
  return {std::string(place.substr(0, slash)), std::string(place.substr(slash + 1))};
}

const ValueKeys* EncryptionRules::For(std::string_view key) const {
  const GroupResource kind = ResourceAt(key);
  if (kind.resource.empty()) return nullptr;
  for (const GroupResource& rule : RulesOfKind(kind)) {
    if (const auto found = keys_.find(rule); found != keys_.end()) return &found->second;
  }
  return nullptr;
}

absl::StatusOr<ValueKeys::Opened> EncryptionRules::OpenBlocking(const ValueKeys& keys,
                                                                std::string_view stored,
                                                                std::string_view place) const {
  for (;;) {
    absl::StatusOr<ValueKeys::Opened> opened = keys.Open(stored, place);
    if (!IsSeedPending(opened.status())) return opened;
    std::promise<void> settled;
    const std::future<void> future = settled.get_future();
    kms_->WhenSettled([settled = std::move(settled)]() mutable { settled.set_value(); });
    future.wait();
  }
}

Encryption::Encryption(EncryptionRules rules)
    : kms_(rules.kms()), rules_(Counted(std::move(rules))) {}

Encryption::RulesPtr Encryption::Counted(EncryptionRules rules) const {
  for (auto& [resource, keys] : rules.keys_) keys.CountIn(transformations_);
  return std::make_shared<const EncryptionRules>(std::move(rules));
}

void Encryption::Replace(EncryptionRules rules) {
  RulesPtr next = Counted(std::move(rules));
  rules_.With([&](RulesPtr& current) { current.swap(next); });
  ++version_;
}

}  // namespace pintle::server::kube
