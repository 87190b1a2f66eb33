#include "server/kube/selection/matcher.h"

#include "server/kube/storage/served_objects.h"

namespace pintle::server::kube {

Matcher::Matcher(const Store& store, const Resource& resource, const Selection& selection)
    : store_(store), resource_(resource), requirements_(selection.labels.requirements()) {
  using Operator = LabelSelector::Operator;
  for (const FieldSelector::Term& term : selection.fields.terms()) {
    requirements_.push_back({.key = FieldKey(resource, term.path),
                             .op = term.equal ? Operator::kIn : Operator::kNotIn,
                             .values = {term.value}});
  }
}

std::optional<bool> Matcher::MatchesCached(std::string_view key, int64_t mod_revision) const {
  if (matches_all()) return true;
  const ServedObjects served(store_, resource_);
  const base::SharedBytes packed =
      served.cache().Find(served.SlotOf(ServedObjects::kSelectorValues, key, mod_revision));
  if (packed == nullptr) return std::nullopt;
  return SelectorValues(*packed).Satisfy(requirements_);
}

Result<bool> Matcher::Matches(const kv::KeyValueView& pair) const {
  if (const std::optional<bool> known = MatchesCached(pair.key, pair.mod_revision)) return *known;
  const ServedObjects served(store_, resource_);
  KUBE_ASSIGN_OR_RETURN(const ServedPair object,
                        served.Of(pair, ServedObjects::Use::kIntermediate));
  if (reader_ == nullptr) reader_ = std::make_unique<const ValuesReader>(resource_);
  KUBE_ASSIGN_OR_RETURN(const SelectorValues values, reader_->ReadAll(object));
  served.cache().Add(served.SlotOf(ServedObjects::kSelectorValues, pair.key, pair.mod_revision),
                     base::SharedBytes(values.packed()),
                     DerivedCache::AdmissionFor(values.bytes(), pair.value.size()));
  return values.Satisfy(requirements_);
}

}  // namespace pintle::server::kube
