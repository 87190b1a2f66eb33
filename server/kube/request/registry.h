// Registry: the kinds that are served at one moment: those that are built in, and custom ones.
//
// Custom kinds come and go while the server runs (custom_kinds.h), so a request holds the registry
// by shared pointer, and with it every Resource that it was told of. Immutable; any thread.
#pragma once

#include <map>
#include <memory>
#include <string_view>
#include <tuple>
#include <vector>

#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"
#include "server/kube/meta/needs.h"

namespace pintle::server::kube {

class Registry {
 public:
  using Resources = std::vector<std::shared_ptr<const Resource>>;

  // `built_in` and `custom`, of which the first has a name that several want.
  Registry(std::vector<const Resource*> built_in, Resources custom, Gap gap = nullptr);
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  // In discovery order. It notes the gap as a need, as does a lookup that finds nothing.
  const std::vector<const Resource*>& resources() const {
    Needs::Note(gap_);
    return resources_;
  }
  const Resource* Find(std::string_view group, std::string_view version,
                       std::string_view plural) const;
  const Resource* FindKind(std::string_view group_version, std::string_view kind) const;
  const Gap& gap() const { return gap_; }  // a CRD that cannot be read
  bool is_complete() const { return gap_ == nullptr; }

 private:
  const Resources custom_;
  const Gap gap_;
  std::vector<const Resource*> resources_;
  std::map<std::tuple<std::string_view, std::string_view, std::string_view>, const Resource*>
      by_name_;
};
using RegistryPtr = std::shared_ptr<const Registry>;

}  // namespace pintle::server::kube
