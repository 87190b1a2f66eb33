// Matcher: the selectors of one list or watch, prepared for stored objects and for the index.
// Thread: its owner's. Only requirements() may be read on others.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "kv/types.h"
#include "object/model/document/selectors.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/selection/selector_values.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

class Matcher {
 public:
  // `store` and `resource` outlive this.
  Matcher(const Store& store, const Resource& resource, const Selection& selection);

  const Resource& resource() const { return resource_; }
  bool matches_all() const { return requirements_.empty(); }
  Requirements requirements() const { return requirements_; }

  // The object's selector values are cached for all other matchers. 500 if it cannot be served.
  Result<bool> Matches(const kv::KeyValueView& pair) const;
  // By those values alone. nullopt: the object has to be read.
  std::optional<bool> MatchesCached(std::string_view key, int64_t mod_revision) const;

 private:
  const Store& store_;
  const Resource& resource_;
  std::vector<LabelSelector::Requirement> requirements_;
  mutable std::unique_ptr<const ValuesReader> reader_;  // most watches never need one
};

}  // namespace pintle::server::kube
