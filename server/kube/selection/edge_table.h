// EdgeTable: the edges (references.h) of one resource's current objects. Not synchronized.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "kv/types.h"
#include "server/kube/selection/references.h"

namespace pintle::server::kube {

class EdgeTable {
 public:
  // `resource` outlives this.
  explicit EdgeTable(const Resource& resource)
      : resource_(resource), projection_(EdgeProjection(resource)) {}

  // The object stays unindexed if it is unreadable, or its edges need more than `max_bytes`.
  void Put(const kv::KeyValueView& pair, size_t max_bytes);
  void Remove(std::string_view key);

  bool Has(std::string_view from, std::string_view to) const;
  // The first vertex from `at` on to which `from` has an edge; empty: there is none.
  std::string First(std::string_view from, std::string_view at) const;
  // The keys of the unindexed objects that may have further edges from it.
  std::vector<std::string> Unindexed(std::string_view from, std::string_view key_prefix) const;

  size_t bytes() const { return bytes_; }  // an estimate

 private:
  using Counts = std::map<std::string, int>;  // of the references that make an edge
  struct Object {
    size_t source_hash = 0;  // of the text that its edges were read from; 0: unknown
    std::vector<Counts::iterator> edges;
  };

  const Resource& resource_;
  const JsonProjection projection_;
  Counts counts_;
  // The same keys. A search of the tree would miss the CPU's caches at nearly every level.
  absl::flat_hash_set<std::string_view> hashed_;
  absl::flat_hash_map<std::string, Object> objects_;
  size_t bytes_ = 0;
};

}  // namespace pintle::server::kube
