#include "server/kube/request/registry.h"

#include <string>
#include <utility>

#include "server/kube/request/discovery.h"

namespace pintle::server::kube {

Registry::Registry(std::vector<const Resource*> built_in, Resources custom, bool is_complete)
    : custom_(std::move(custom)), is_complete_(is_complete), resources_(std::move(built_in)) {
  for (const std::shared_ptr<const Resource>& row : custom_) resources_.push_back(row.get());
  std::erase_if(resources_, [&](const Resource* row) {
    return !by_name_
                .emplace(std::tuple(std::string_view(row->group), std::string_view(row->version),
                                    std::string_view(row->plural)),
                         row)
                .second;
  });
  documents_ = std::make_unique<OpenApiDocuments>(resources_, BuiltInSchema(), GitVersion());
}

const Resource* Registry::Find(std::string_view group, std::string_view version,
                               std::string_view plural) const {
  const auto found = by_name_.find({group, version, plural});
  return found == by_name_.end() ? nullptr : found->second;
}

}  // namespace pintle::server::kube
