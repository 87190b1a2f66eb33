// CustomResources: the resources of all CRDs, sorted by name.
//
// A change moves pointers and a copy shares the resources, so that a write of one CRD neither sorts
// nor allocates for the others. Threads: readers any number at a time, and none beside a change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

class CustomResources {
 public:
  struct Entry {
    std::shared_ptr<const Resource> resource;
    int64_t create_revision = 0;  // of its CRD
    size_t position = 0;          // among the versions of its CRD
  };

  // The order within a group's discovery: the oldest CRD first, and its preferred version first.
  static bool IsListedBefore(const Entry& a, const Entry& b);

  void Add(Entry entry);
  void Remove(const Entry& entry);

  // Of those that have this name, the one that is listed first. Null: there is none.
  const Entry* Find(std::string_view group, std::string_view version,
                    std::string_view plural) const;
  std::span<const Entry> OfGroup(std::string_view group) const;
  std::span<const Entry> all() const { return entries_; }

 private:
  std::vector<Entry> entries_;  // by group, plural and version, and then as they are listed
};

}  // namespace pintle::server::kube
