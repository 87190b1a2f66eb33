#include "server/kube/selection/selected_page.h"

#include <algorithm>
#include <utility>

#include "kv/errors.h"
#include "object/text.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

// Returns the pair's key.
Result<std::string_view> AddIfSelected(const Matcher& matcher, const kv::EncodedKeyValue& encoded,
                                       int64_t matching_revision, SelectedPage& page) {
  kv::KeyValueView pair;
  if (!kv::ParseKeyValue(*encoded, pair)) return InternalError("unreadable pair in the store");
  if (IsSealed(pair.value)) return SealedError(pair, /*for_list=*/true);
  bool matches = pair.mod_revision == matching_revision;
  if (!matches) {
    KUBE_ASSIGN_OR_RETURN(matches, matcher.Matches(pair));
  }
  if (matches) page.pairs.push_back(encoded);
  return pair.key;
}

// The index has reached `revision`, so a version that it holds and that is no newer is the one.
CachedItem CachedForm(const Candidates::Candidate& candidate, int64_t revision,
                      const FindCached& find_cached) {
  const int64_t version = candidate.matching_revision;
  if (find_cached == nullptr || version == 0 || version > revision) return {};
  return find_cached(candidate.key, version);
}

}  // namespace

Result<SelectedPage> PageOfScan(const Matcher& matcher, const kv::RangeResult& scanned,
                                size_t wanted) {
  constexpr size_t kPrefetchDistance = 8;  // in a large list no object is in the CPU's caches
  const std::vector<kv::EncodedKeyValue>& pairs = scanned.kvs;
  SelectedPage page;
  page.pairs.reserve(pairs.size());
  std::string_view last_key;
  size_t seen = 0;
  for (; seen < pairs.size() && page.pairs.size() < wanted; ++seen) {
    if (seen + kPrefetchDistance < pairs.size())
      __builtin_prefetch(pairs[seen + kPrefetchDistance]->data());
    KUBE_ASSIGN_OR_RETURN(last_key, AddIfSelected(matcher, pairs[seen], 0, page));
  }
  if (scanned.more || seen < pairs.size()) page.next_key = kv::KeyAfter(last_key);
  return page;
}

Result<SelectedPage> PageOfCandidates(const Matcher& matcher, const StoreView& view,
                                      int64_t revision, Candidates candidates, size_t wanted,
                                      const FindCached& find_cached) {
  if (revision < view.compact_revision()) return FromMember(kv::ErrCompacted(), false);
  // Any of them may match, and what lies behind the page must not be read.
  std::vector<CachedItem> cached(std::min(candidates.sorted.size(), wanted));
  std::vector<std::string_view> keys;
  size_t count = 0;
  for (size_t bytes = 0; count < cached.size() && bytes < kMaxPageBytes; ++count) {
    cached[count] = CachedForm(candidates.sorted[count], revision, find_cached);
    if (cached[count].size == 0) {
      keys.emplace_back(candidates.sorted[count].key);
    } else if (cached[count].bytes != nullptr) {
      bytes += cached[count].size;
    }
  }
  const auto stored = view.At(revision).Find(keys, kMaxPageBytes);
  if (!stored.ok()) return FromMember(stored.status(), false);
  SelectedPage page{{}, std::move(candidates.next_key)};
  size_t seen = 0;
  for (auto next = stored->begin(); seen < count; ++seen) {
    if (cached[seen].size > 0) {
      page.pairs.emplace_back();
      page.cached.push_back({candidates.sorted[seen].key, std::move(cached[seen])});
    } else if (next == stored->end()) {
      break;
    } else if (const kv::EncodedKeyValue& pair = *next++) {  // else created after the revision
      KUBE_RETURN_IF_ERROR(
          AddIfSelected(matcher, pair, candidates.sorted[seen].matching_revision, page));
    }
  }
  const bool is_full = page.pairs.size() == wanted;
  if (seen > 0 && (seen < candidates.sorted.size() || (is_full && page.next_key)))
    page.next_key = kv::KeyAfter(candidates.sorted[seen - 1].key);
  return page;
}

}  // namespace pintle::server::kube
