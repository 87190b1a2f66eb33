#include "server/kube/request/registry.h"

#include <utility>

namespace pintle::server::kube {

Registry::Registry(std::vector<const Resource*> built_in, Resources custom, Gap gap)
    : custom_(std::move(custom)), gap_(std::move(gap)), resources_(std::move(built_in)) {
  for (const std::shared_ptr<const Resource>& row : custom_) resources_.push_back(row.get());
  std::erase_if(resources_, [&](const Resource* row) {
    return !by_name_
                .emplace(std::tuple(std::string_view(row->group), std::string_view(row->version),
                                    std::string_view(row->plural)),
                         row)
                .second;
  });
}

const Resource* Registry::Find(std::string_view group, std::string_view version,
                               std::string_view plural) const {
  const auto found = by_name_.find({group, version, plural});
  if (found == by_name_.end()) Needs::Note(gap_);
  return found == by_name_.end() ? nullptr : found->second;
}

const Resource* Registry::FindKind(std::string_view group_version, std::string_view kind) const {
  for (const Resource* row : resources_) {
    if (row->kind == kind && row->group_version() == group_version) return row;
  }
  Needs::Note(gap_);
  return nullptr;
}

}  // namespace pintle::server::kube
