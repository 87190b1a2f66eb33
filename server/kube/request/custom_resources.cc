#include "server/kube/request/custom_resources.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "object/model/kinds/structural/custom_shape.h"

namespace pintle::server::kube {
namespace {

using CustomName = std::tuple<std::string_view, std::string_view, std::string_view>;

CustomName NameOfEntry(const CustomResources::Entry& entry) {
  return {entry.resource->group, entry.resource->plural, entry.resource->version};
}

bool IsEntryBefore(const CustomResources::Entry& a, const CustomResources::Entry& b) {
  const CustomName first = NameOfEntry(a), second = NameOfEntry(b);
  return first == second ? CustomResources::IsListedBefore(a, b) : first < second;
}

}  // namespace

bool CustomResources::IsListedBefore(const Entry& a, const Entry& b) {
  return std::tie(a.create_revision, a.resource->crd->key, a.position) <
         std::tie(b.create_revision, b.resource->crd->key, b.position);
}

void CustomResources::Add(Entry entry) {
  const auto place = std::upper_bound(entries_.begin(), entries_.end(), entry, IsEntryBefore);
  entries_.insert(place, std::move(entry));
}

void CustomResources::Remove(const Entry& entry) {
  const auto found = std::lower_bound(entries_.begin(), entries_.end(), entry, IsEntryBefore);
  PINTLE_CHECK(found != entries_.end() && found->resource == entry.resource, "unknown resource");
  entries_.erase(found);
}

const CustomResources::Entry* CustomResources::Find(std::string_view group,
                                                    std::string_view version,
                                                    std::string_view plural) const {
  const CustomName name(group, plural, version);
  const auto found = std::ranges::lower_bound(entries_, name, {}, NameOfEntry);
  return found != entries_.end() && NameOfEntry(*found) == name ? &*found : nullptr;
}

std::span<const CustomResources::Entry> CustomResources::OfGroup(std::string_view group) const {
  const auto first = std::ranges::partition_point(
      entries_, [group](const Entry& each) { return each.resource->group < group; });
  const auto last = std::partition_point(
      first, entries_.end(), [group](const Entry& each) { return each.resource->group == group; });
  return {first, last};
}

}  // namespace pintle::server::kube
