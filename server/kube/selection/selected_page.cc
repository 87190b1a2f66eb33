#include "server/kube/selection/selected_page.h"

#include <utility>

#include "kv/errors.h"
#include "object/text.h"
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
bool AddIfCached(const Candidates::Candidate& candidate, int64_t revision,
                 const FindCached& find_cached, SelectedPage& page) {
  const int64_t version = candidate.matching_revision;
  if (find_cached == nullptr || version == 0 || version > revision) return false;
  kv::EncodedKeyValue cached = find_cached(candidate.key, version);
  if (cached == nullptr) return false;
  page.pairs.emplace_back();
  page.cached.push_back(std::move(cached));
  return true;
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
  SelectedPage page{{}, std::move(candidates.next_key)};
  kv::RangeRequest request{.range = {}, .revision = revision};
  for (size_t i = 0, bytes = 0; i < candidates.sorted.size(); ++i) {
    const Candidates::Candidate& candidate = candidates.sorted[i];
    if (!AddIfCached(candidate, revision, find_cached, page)) {
      request.range.key = candidate.key;
      const absl::StatusOr<kv::RangeResult> found = view.Range(request);
      if (!found.ok()) return FromMember(found.status(), false);
      if (found->kvs.empty()) continue;  // created after the revision
      bytes += found->kvs.front()->size();
      KUBE_RETURN_IF_ERROR(
          AddIfSelected(matcher, found->kvs.front(), candidate.matching_revision, page));
    }
    if (page.pairs.size() < wanted && bytes < kMaxPageBytes) continue;
    if (page.next_key || i + 1 < candidates.sorted.size())
      page.next_key = kv::KeyAfter(candidate.key);
    break;
  }
  return page;
}

}  // namespace pintle::server::kube
