#include "server/kube/authorization/rbac_authorizer.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "server/kube/authorization/policy_rule.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

struct PlaceInKey {
  std::string name_space, name;
};

// "/registry/roles/default/reader" → default, reader.
PlaceInKey PlaceOf(const Resource& row, std::string_view key) {
  key.remove_prefix(std::min(key.size(), row.storage_prefix.size() + 1));
  const size_t slash = row.namespaced ? key.find('/') : std::string_view::npos;
  if (slash == std::string_view::npos) return {"", std::string(key)};
  return {std::string(key.substr(0, slash)), std::string(key.substr(slash + 1))};
}

}  // namespace

RbacAuthorizer::RbacAuthorizer(Store& store) {
  Follow(store, "clusterroles", &RbacIndex::SetRole, &RbacIndex::ForgetRoles);
  Follow(store, "roles", &RbacIndex::SetRole, &RbacIndex::ForgetRoles);
  Follow(store, "clusterrolebindings", &RbacIndex::SetBinding, &RbacIndex::ForgetBindings);
  Follow(store, "rolebindings", &RbacIndex::SetBinding, &RbacIndex::ForgetBindings);
}

void RbacAuthorizer::Follow(Store& store, const char* plural, Set set, Forget forget) {
  const Resource& row = *FindResource("rbac.authorization.k8s.io", "v1", plural);
  const auto tell = [this, &row, set](std::string_view key, const Json& object) {
    const PlaceInKey place = PlaceOf(row, key);
    (index_.*set)(place.name_space, place.name, object);
  };
  StoreFollower::Listener listener{
      .forget = [this, &row, forget] { (index_.*forget)(!row.namespaced); },
      .put = [tell](const kv::KeyValueView& pair) { tell(pair.key, ParseStored(pair.value)); },
      .remove = [tell](std::string_view key) { tell(key, nullptr); }};
  followers_.push_back(
      std::make_unique<StoreFollower>(store, CollectionRange(row, ""), std::move(listener)));
}

// Until nobody has news: what is decided by was all there at one moment.
void RbacAuthorizer::CatchUp() {
  const auto has_news = [](const auto& each) { return each->has_news(); };
  if (std::none_of(followers_.begin(), followers_.end(), has_news)) return;
  const std::unique_lock lock(mutex_);
  for (int rounds = 0; rounds < 3; ++rounds) {
    for (const auto& follower : followers_) follower->CatchUp();
    if (std::none_of(followers_.begin(), followers_.end(), has_news)) break;
  }
  index_.Settle();
}

// Another thread may have met an unreadable object since this one caught up.
std::shared_lock<std::shared_mutex> RbacAuthorizer::LockCurrent() {
  CatchUp();
  std::shared_lock lock(mutex_);
  for (const auto& follower : followers_) {
    Needs::Note(follower->gap());
    if (follower->has_sealed())
      Needs::Note(ServiceUnavailable("a role or binding cannot be decrypted: restore its key"));
  }
  return lock;
}

Decision RbacAuthorizer::Authorize(const Attributes& wanted) {
  const auto lock = LockCurrent();
  return index_.Authorize(wanted);
}

HeldRules RbacAuthorizer::RulesFor(const User& user, std::string_view name_space) {
  if (user.InGroup(kMastersGroup)) return {RulesForEverything()};
  const auto lock = LockCurrent();
  return index_.RulesFor(user, name_space);
}

std::shared_ptr<const PolicyRules> RbacAuthorizer::RulesOfRole(std::string_view name_space,
                                                               std::string_view role) {
  const auto lock = LockCurrent();
  return index_.RulesOfRole(name_space, role);
}

}  // namespace pintle::server::kube
