// A page of the objects that match a selection, at one revision and in key order. It is read, its
// objects are converted if they have to be, and then it is narrowed. Pure; any thread.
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
  base::SharedBytes bytes{};  // null: the caller needs only the size
  size_t size = 0;            // 0: nothing is cached
};
using FindCached = std::function<CachedItem(std::string_view key, int64_t mod_revision)>;

struct PageEntry {
  kv::EncodedKeyValue pair{};     // decrypted; null: it was not read, since it is cached
  int64_t matching_revision = 0;  // as in Candidates; the version that is cached
  CachedItem cached{};
  std::string cached_key{};

  size_t bytes() const { return pair == nullptr ? cached.size : pair->size(); }
  std::string_view key() const;
};

struct SelectedPage {
  std::vector<PageEntry> entries;
  std::optional<std::string> next_key;  // where the next page starts; nullopt: this is the last
};

// The keys of a scan, without those whose cached selector values do not match.
Candidates CandidatesOfKeys(const Matcher& matcher, const kv::RangeResult& keys);

// Reads about `max_bytes` of them. An object that `find_cached` returns is not read.
Result<SelectedPage> ReadCandidates(const StoreView& view, int64_t revision, Candidates candidates,
                                    const FindCached& find_cached,
                                    size_t max_bytes = kMaxPageBytes);
SelectedPage PageOfValues(kv::RangeResult scanned);

// Keeps the first `wanted` matches. Fails at an object before those that cannot be read.
Result<SelectedPage> NarrowPage(const Matcher& matcher, size_t wanted, SelectedPage page);

}  // namespace pintle::server::kube
