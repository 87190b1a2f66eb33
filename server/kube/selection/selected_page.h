// A page of the objects that match a selection, at one revision: from an index's candidates, or
// from a scan. Both give the same objects, in key order. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/kinds/status_error.h"
#include "server/kube/selection/matcher.h"
#include "server/kube/selection/object_table.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

// What the caller has cached for one version of an object, in any form.
struct CachedItem {
  kv::EncodedKeyValue bytes{};  // null: the caller needs only the size
  size_t size = 0;              // 0: nothing is cached
};
using FindCached = std::function<CachedItem(std::string_view key, int64_t mod_revision)>;

struct SelectedPage {
  // Each can be parsed, and is not encrypted. Null stands for the next one of `cached`.
  std::vector<kv::EncodedKeyValue> pairs;
  std::optional<std::string> next_key;  // where the next page starts; nullopt: this is the last
  struct Cached {
    std::string key;
    CachedItem item;
  };
  std::vector<Cached> cached{};
};

// Both stop after `wanted` matches, and fail at an object that cannot be read.
Result<SelectedPage> PageOfScan(const Matcher& matcher, const kv::RangeResult& scanned,
                                size_t wanted);
// An object that `find_cached` returns is not read from the store.
Result<SelectedPage> PageOfCandidates(const Matcher& matcher, const StoreView& view,
                                      int64_t revision, Candidates candidates, size_t wanted,
                                      const FindCached& find_cached);

}  // namespace pintle::server::kube
