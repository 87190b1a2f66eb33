// Matcher: the selectors of one list or watch, prepared for stored objects and for the index.
// Immutable; any thread.
#pragma once

#include <vector>

#include "kv/types.h"
#include "object/model/document/json_projection.h"
#include "object/model/document/selectors.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/selection/selector_values.h"

namespace pintle::server::kube {

class Matcher {
 public:
  // `resource` outlives this.
  Matcher(const Resource& resource, Selection selection);

  const Resource& resource() const { return resource_; }
  bool matches_all() const { return requirements_.empty(); }
  Requirements requirements() const { return requirements_; }

  // Parses only the labels and fields that are selected on. 500 if the value is not an object.
  Result<bool> Matches(const kv::KeyValueView& pair) const;

 private:
  const Resource& resource_;
  const Selection selection_;
  std::vector<LabelSelector::Requirement> requirements_;
  JsonProjection projection_;
};

}  // namespace pintle::server::kube
