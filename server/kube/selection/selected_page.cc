#include "server/kube/selection/selected_page.h"

#include <utility>

#include "kv/errors.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

Result<bool> IsSelected(const Matcher& matcher, const PageEntry& entry) {
  if (entry.pair == nullptr) return true;
  kv::KeyValueView pair;
  if (!kv::ParseKeyValue(*entry.pair, pair)) return InternalError("unreadable pair in the store");
  if (IsSealed(pair.value)) return SealedError(pair, /*for_list=*/true);
  if (matcher.matches_all() || pair.mod_revision == entry.matching_revision) return true;
  return matcher.Matches(pair);
}

// The index has reached `revision`, so a version that it holds and that is no newer is the one.
CachedItem CachedForm(const Candidates::Candidate& candidate, int64_t revision,
                      const FindCached& find_cached) {
  const int64_t version = candidate.matching_revision;
  if (find_cached == nullptr || version == 0 || version > revision) return {};
  return find_cached(candidate.key, version);
}

}  // namespace

std::string_view PageEntry::key() const {
  kv::KeyValueView parsed;
  return pair != nullptr && kv::ParseKeyValue(*pair, parsed) ? parsed.key : cached_key;
}

Candidates CandidatesOfKeys(const Matcher& matcher, const kv::RangeResult& keys) {
  Candidates candidates;
  candidates.sorted.reserve(keys.kvs.size());
  kv::KeyValueView pair;
  for (const kv::EncodedKeyValue& encoded : keys.kvs) {
    kv::ParseKeyValue(*encoded, pair);
    const std::optional<bool> matches = matcher.MatchesCached(pair.key, pair.mod_revision);
    if (matches.value_or(true))
      candidates.sorted.push_back({std::string(pair.key), matches ? pair.mod_revision : 0});
  }
  if (keys.more) candidates.next_key = kv::KeyAfter(pair.key);
  return candidates;
}

Result<SelectedPage> ReadCandidates(const StoreView& view, int64_t revision, Candidates candidates,
                                    const FindCached& find_cached, size_t max_bytes) {
  if (revision < view.compact_revision()) return FromMember(kv::ErrCompacted(), false);
  std::vector<CachedItem> cached(candidates.sorted.size());
  std::vector<std::string_view> keys;
  size_t count = 0;
  for (size_t bytes = 0; count < cached.size() && bytes < max_bytes; ++count) {
    cached[count] = CachedForm(candidates.sorted[count], revision, find_cached);
    if (cached[count].size == 0) keys.emplace_back(candidates.sorted[count].key);
    bytes += cached[count].bytes->size();
  }
  auto stored = view.At(revision).Find(keys, max_bytes);
  if (!stored.ok()) return FromMember(stored.status(), false);
  SelectedPage page{{}, std::move(candidates.next_key)};
  page.entries.reserve(count);
  size_t seen = 0;
  for (auto next = stored->begin(); seen < count; ++seen) {
    auto& [key, version] = candidates.sorted[seen];
    if (cached[seen].size > 0) {
      page.entries.push_back({nullptr, version, std::move(cached[seen]), std::move(key)});
    } else if (next == stored->end()) {
      break;
    } else if (kv::EncodedKeyValue& pair = *next++) {  // else it was created after the revision
      page.entries.push_back({std::move(pair), version});
    }
  }
  if (seen < candidates.sorted.size()) page.next_key = std::move(candidates.sorted[seen].key);
  return page;
}

SelectedPage PageOfValues(kv::RangeResult scanned) {
  SelectedPage page;
  page.entries.reserve(scanned.kvs.size());
  for (kv::EncodedKeyValue& pair : scanned.kvs) page.entries.push_back({std::move(pair)});
  if (scanned.more) page.next_key = kv::KeyAfter(page.entries.back().key());
  return page;
}

Result<SelectedPage> NarrowPage(const Matcher& matcher, size_t wanted, SelectedPage page) {
  constexpr size_t kPrefetchDistance = 8;  // in a large list no object is in the CPU's caches
  std::vector<PageEntry>& entries = page.entries;
  size_t seen = 0, kept = 0;
  for (; seen < entries.size() && kept < wanted; ++seen) {
    if (seen + kPrefetchDistance < entries.size())
      __builtin_prefetch(entries[seen + kPrefetchDistance].pair->data());
    KUBE_ASSIGN_OR_RETURN(const bool is_selected, IsSelected(matcher, entries[seen]));
    if (is_selected && kept++ != seen) entries[kept - 1] = std::move(entries[seen]);
  }
  // A client sees the continue token of a full page, so that names only a key that it has got.
  if (kept == wanted && kept > 0 && (seen < entries.size() || page.next_key))
    page.next_key = kv::KeyAfter(entries[kept - 1].key());
  entries.resize(kept);
  return page;
}

}  // namespace pintle::server::kube
