#include "server/kube/apiextensions/custom_kinds.h"

#include <algorithm>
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
                       changed_ = true;
                     },
                 .put = [this](const kv::KeyValueView& pair) { Take(pair); },
                 .remove =
                     [this](std::string_view key) {
                       const auto found = definitions_.find(NameInKey(key));
                       if (found != definitions_.end()) definitions_.erase(found);
                       changed_ = true;
                     }}),
      registry_(std::make_shared<const Registry>(built_in_, Registry::Resources())) {}

RegistryPtr CustomKinds::registry() {
  const std::lock_guard lock(mutex_);
  if (!follower_.has_news() && !changed_) return registry_;
  follower_.CatchUp();
  if (std::exchange(changed_, false) || registry_->gap() != follower_.gap()) {
    MakeRegistry();
    OfferFreedNames();
  }
  return registry_;
}

void CustomKinds::Take(const kv::KeyValueView& pair) {
  const Json object = ParseStored(pair.value);
  changed_ = true;
  Definition& definition = definitions_[std::string(NameInKey(pair.key))];
  definition = {pair.create_revision,
                {},
                !At(object, {"metadata", "deletionTimestamp"}).is_null(),
                !HasCondition(object, "NamesAccepted")};
  if (!HasCondition(object, "Established")) return;
  for (Resource& row :
       MakeCustomRows(object, std::string(pair.key), pair.create_revision, pair.mod_revision))
    definition.rows.push_back(std::make_shared<const Resource>(std::move(row)));
}

void CustomKinds::MakeRegistry() {
  std::vector<const Definition*> oldest_first;
  for (const auto& definition : definitions_) oldest_first.push_back(&definition.second);
  std::sort(oldest_first.begin(), oldest_first.end(), [](const Definition* a, const Definition* b) {
    return a->create_revision < b->create_revision;
  });
  Registry::Resources rows;
  for (const Definition* definition : oldest_first)
    rows.insert(rows.end(), definition->rows.begin(), definition->rows.end());
  // Groups in the alphabet's order, as discovery shows them.
  std::stable_sort(rows.begin(), rows.end(),
                   [](const auto& a, const auto& b) { return a->group < b->group; });
  registry_ = std::make_shared<const Registry>(built_in_, std::move(rows), follower_.gap());
}

void CustomKinds::OfferFreedNames() {
  // A name that is free here may have been taken.
  if (!store_.in_step() || !registry_->is_complete()) return;
  std::vector<std::string> waiting;
  for (const auto& [name, definition] : definitions_) {
    if (definition.waits_for_names && !definition.is_ending) waiting.push_back(name);
  }
  if (!waiting.empty()) RetryNames(store_, registry_, std::move(waiting));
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
