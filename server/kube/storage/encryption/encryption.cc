#include "server/kube/storage/encryption/encryption.h"

#include <functional>
#include <utility>

#include "object/text.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kRegistry = "/registry/";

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

// Nothing for what belongs to no kind: which addresses are taken, which API servers there are.
// kube-apiserver never encrypts that.
GroupResource KindAt(std::string_view key) {
  if (!key.starts_with(kRegistry)) return {};
  const size_t first_end = key.find('/', kRegistry.size());
  if (first_end == std::string_view::npos) return {};
  const Places& places = BuiltInPlaces();
  if (const auto found = places.find(key.substr(0, first_end)); found != places.end())
    return found->second;
  const size_t second_end = key.find('/', first_end + 1);
  if (second_end == std::string_view::npos) return {};
  if (const auto found = places.find(key.substr(0, second_end)); found != places.end())
    return found->second;
  const std::string_view group = key.substr(kRegistry.size(), first_end - kRegistry.size());
  if (!Contains(group, ".")) return {};
  return {std::string(group), std::string(key.substr(first_end + 1, second_end - first_end - 1))};
}

}  // namespace

const ValueKeys* EncryptionRules::For(std::string_view key) const {
  const GroupResource kind = KindAt(key);
  if (kind.resource.empty()) return nullptr;
  for (const GroupResource& rule :
       {kind, GroupResource{kind.group, "*"}, GroupResource{"*", "*"}}) {
    if (const auto found = keys_.find(rule); found != keys_.end()) return &found->second;
  }
  return nullptr;
}

void Encryption::Replace(EncryptionRules rules) {
  auto next = std::make_shared<const EncryptionRules>(std::move(rules));
  rules_.With([&](RulesPtr& current) { current.swap(next); });
}

}  // namespace pintle::server::kube
