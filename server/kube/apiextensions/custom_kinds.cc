#include "server/kube/apiextensions/custom_kinds.h"

#include <utility>
#include <vector>

#include "object/model/custom/custom_rows.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "server/kube/apiextensions/definition_cleanup.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/apiextensions/name_retry.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

const Resource& DefinitionRow() {
  static const Resource& row =
      *FindResource("apiextensions.k8s.io", "v1", "customresourcedefinitions");
  return row;
}

std::string_view NameInKey(std::string_view key) { return key.substr(key.rfind('/') + 1); }

}  // namespace

CustomKinds::CustomKinds(Store& store, std::vector<const Resource*> built_in)
    : store_(store),
      built_in_(std::move(built_in)),
      follower_(store, CollectionRange(DefinitionRow(), ""),
                {.forget =
                     [this] {
                       definitions_.clear();
                       waiting_for_names_.clear();
                       served_ = {};
                       changed_ = true;
                     },
                 .put = [this](const kv::KeyValueView& pair) { Take(pair); },
                 .remove = [this](std::string_view key) { Remove(NameInKey(key)); }}),
      registry_(std::make_shared<const Registry>(built_in_, CustomResources())) {}

RegistryPtr CustomKinds::registry() {
  const std::lock_guard lock(mutex_);
  if (!follower_.has_news() && !changed_) return registry_;
  follower_.CatchUp();
  if (std::exchange(changed_, false) || registry_->gap() != follower_.gap()) {
    registry_ = std::make_shared<const Registry>(built_in_, served_, follower_.gap());
    OfferFreedNames();
  }
  return registry_;
}

void CustomKinds::Take(const kv::KeyValueView& pair) {
  const Json object = ParseStored(pair.value);
  const std::string name(NameInKey(pair.key));
  Remove(name);
  Definition& definition = definitions_[name];
  definition.is_ending = !At(object, {"metadata", "deletionTimestamp"}).is_null();
  if (!definition.is_ending && !HasCondition(object, "NamesAccepted"))
    waiting_for_names_.insert(name);
  if (!HasCondition(object, "Established")) return;
  for (Resource& row :
       MakeCustomRows(object, std::string(pair.key), pair.create_revision, pair.mod_revision)) {
    definition.served.push_back({std::make_shared<const Resource>(std::move(row)),
                                 pair.create_revision, definition.served.size()});
    served_.Add(definition.served.back());
  }
}

void CustomKinds::Remove(std::string_view name) {
  changed_ = true;
  const auto found = definitions_.find(name);
  if (found == definitions_.end()) return;
  for (const CustomResources::Entry& entry : found->second.served) served_.Remove(entry);
  waiting_for_names_.erase(found->first);
  definitions_.erase(found);
}

void CustomKinds::OfferFreedNames() {
  // A name that is free here may have been taken.
  if (!store_.in_step() || !registry_->is_complete() || waiting_for_names_.empty()) return;
  RetryNames(store_, registry_, {waiting_for_names_.begin(), waiting_for_names_.end()});
}

std::vector<std::string> CustomKinds::TerminatingCrds() {
  registry();
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, definition] : definitions_) {
    if (definition.is_ending) names.push_back(name);
  }
  return names;
}

void CustomKinds::RetryRejectedNames() {
  const std::lock_guard lock(mutex_);
  OfferFreedNames();
}

void CustomKinds::AfterWrite(const Resource& resource, const std::string& name) {
  if (IsDefinitionKind(resource)) CleanUpDefinition(store_, name);
  if (resource.crd != nullptr && resource.crd->is_terminating)
    CleanUpDefinition(store_, resource.plural + "." + resource.group);
}

}  // namespace pintle::server::kube
