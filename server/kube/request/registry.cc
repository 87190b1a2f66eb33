#include "server/kube/request/registry.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace pintle::server::kube {

Registry::Registry(std::vector<const Resource*> built_in, CustomResources custom, Gap gap)
    : custom_(std::move(custom)), gap_(std::move(gap)), built_in_(std::move(built_in)) {
  std::erase_if(built_in_, [&](const Resource* row) {
    return !built_in_by_name_.try_emplace({row->group, row->version, row->plural}, row).second;
  });
}

void Registry::VisitServed(std::span<const Entry> entries,
                           absl::FunctionRef<void(const Entry&)> visit) const {
  const Resource* previous = nullptr;
  bool group_has_built_in = false;
  for (const Entry& entry : entries) {
    const Resource& row = *entry.resource;
    if (previous == nullptr || previous->group != row.group) {
      const auto next = built_in_by_name_.lower_bound({row.group, "", ""});
      group_has_built_in = next != built_in_by_name_.end() && next->second->group == row.group;
    } else if (previous->plural == row.plural && previous->version == row.version) {
      continue;
    }
    previous = &row;
    if (!group_has_built_in || !built_in_by_name_.contains({row.group, row.version, row.plural}))
      visit(entry);
  }
}

void Registry::AppendInOrder(std::span<const Entry> entries,
                             std::vector<const Resource*>& out) const {
  std::vector<const Entry*> served;
  VisitServed(entries, [&](const Entry& entry) { served.push_back(&entry); });
  std::ranges::sort(served, [](const Entry* a, const Entry* b) {
    const int order = a->resource->group.compare(b->resource->group);
    return order == 0 ? CustomResources::IsListedBefore(*a, *b) : order < 0;
  });
  for (const Entry* entry : served) out.push_back(entry->resource.get());
}

const std::vector<const Resource*>& Registry::resources() const {
  Needs::Note(gap_);
  std::call_once(is_listed_, [this] {
    listed_ = built_in_;
    AppendInOrder(custom_.all(), listed_);
  });
  return listed_;
}

std::vector<const Resource*> Registry::ResourcesOf(std::string_view group) const {
  Needs::Note(gap_);
  std::vector<const Resource*> rows = built_in_;
  std::erase_if(rows, [group](const Resource* row) { return row->group != group; });
  AppendInOrder(custom_.OfGroup(group), rows);
  return rows;
}

void Registry::ForEachOf(std::string_view group,
                         absl::FunctionRef<void(const Resource&)> visit) const {
  Needs::Note(gap_);
  for (const Resource* row : built_in_) {
    if (row->group == group) visit(*row);
  }
  VisitServed(custom_.OfGroup(group), [&](const Entry& entry) { visit(*entry.resource); });
}

const Resource* Registry::Find(std::string_view group, std::string_view version,
                               std::string_view plural) const {
  const auto found = built_in_by_name_.find({group, version, plural});
  if (found != built_in_by_name_.end()) return found->second;
  if (const Entry* entry = custom_.Find(group, version, plural)) return entry->resource.get();
  Needs::Note(gap_);
  return nullptr;
}

const Resource* Registry::FindKind(std::string_view group_version, std::string_view kind) const {
  const auto is_wanted = [&](const Resource& row) {
    return row.kind == kind && row.group_version() == group_version;
  };
  for (const Resource* row : built_in_) {
    if (is_wanted(*row)) return row;
  }
  const Entry* first = nullptr;
  const std::string_view group = group_version.substr(0, group_version.find('/'));
  VisitServed(custom_.OfGroup(group), [&](const Entry& entry) {
    if (is_wanted(*entry.resource) &&
        (first == nullptr || CustomResources::IsListedBefore(entry, *first)))
      first = &entry;
  });
  if (first != nullptr) return first->resource.get();
  Needs::Note(gap_);
  return nullptr;
}

std::shared_ptr<const Resource> Registry::Share(const Resource& resource) const {
  if (resource.crd == nullptr) return nullptr;
  const Entry* entry = custom_.Find(resource.group, resource.version, resource.plural);
  PINTLE_CHECK(entry != nullptr && entry->resource.get() == &resource, "not of this registry");
  return entry->resource;
}

}  // namespace pintle::server::kube
