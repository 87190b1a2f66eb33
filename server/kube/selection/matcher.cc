#include "server/kube/selection/matcher.h"

#include <utility>

#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

Matcher::Matcher(const Resource& resource, Selection selection)
    : resource_(resource),
      selection_(std::move(selection)),
      requirements_(selection_.labels.requirements()) {
  using Operator = LabelSelector::Operator;
  if (!requirements_.empty()) projection_.Add("metadata.labels");
  for (const FieldSelector::Term& term : selection_.fields.terms()) {
    requirements_.push_back({.key = FieldKey(resource, term.path),
                             .op = term.equal ? Operator::kIn : Operator::kNotIn,
                             .values = {term.value}});
    ProjectField(resource, term.path, projection_);
  }
}

Result<bool> Matcher::Matches(const kv::KeyValueView& pair) const {
  if (matches_all()) return true;
  KUBE_ASSIGN_OR_RETURN(const Json object, DecodeStoredPart(resource_, pair, projection_));
  return selection_.Matches(object);
}

}  // namespace pintle::server::kube
