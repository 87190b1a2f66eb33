#include "server/kube/handlers/page_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "kv/errors.h"
#include "object/model/document/selectors.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server::kube {
namespace {

// Up to so many objects are scanned: always, and instead of waiting for an index to load.
constexpr int64_t kAlwaysScanned = 32;
constexpr int64_t kScannedWhileLoading = 2000;

Candidates CandidatesOfKeys(const kv::RangeResult& keys) {
  Candidates all;
  all.sorted.reserve(keys.kvs.size());
  for (const kv::EncodedKeyValue& encoded : keys.kvs) {
    kv::KeyValueView pair;
    kv::ParseKeyValue(*encoded, pair);
    all.sorted.push_back({std::string(pair.key), pair.mod_revision});
  }
  if (keys.more) all.next_key = kv::KeyAfter(all.sorted.back().key);
  return all;
}

}  // namespace

PageReader::PageReader(CallPtr call, Selection selection)
    : call_(std::move(call)), matcher_(call_->resource(), std::move(selection)) {}

int64_t PageReader::ObjectsIn(const kv::KeyRange& range) {
  if (!objects_) objects_ = call_->face.store.view().Count(range).value_or(0);
  return *objects_;
}

void PageReader::Read(Request request, Finished done) {
  // A cached object would hide that its key is gone, until a restart.
  const auto& encryption = call_->face.options.encryption;
  if (encryption != nullptr && encryption->HasCovered(request.range.key))
    request.find_cached = nullptr;
  SettleAsync<SelectedPage>(
      call_, Wait::kOutside,
      [this, request = std::move(request)](auto read) { ReadOnce(request, std::move(read)); },
      std::move(done));
}

void PageReader::ReadOnce(Request request, Finished done) {
  if (matcher_.matches_all() || ObjectsIn(request.range) <= kAlwaysScanned)
    return Scan(request, std::move(done));
  net::Executor& executor = call_->reply.exchange->executor();
  std::shared_ptr<CollectionIndex> index = call_->face.indexes->Of(call_->resource());
  index->RunOn(call_->info.verb == Verb::kDeleteCollection ? call_->face.indexes->HomeOr(executor)
                                                           : executor);
  CollectionIndex::Lookup lookup =
      index->Find(matcher_.requirements(), request.range, request.revision,
                  static_cast<size_t>(std::min(request.max_read, request.wanted)));
  if (lookup.candidates)
    return ReadCandidates(request, *std::move(lookup.candidates), std::move(done));
  if (!lookup.worth_waiting || ObjectsIn(request.range) <= kScannedWhileLoading)
    return Scan(request, std::move(done));
  const int64_t revision = request.revision;
  // Holding the index keeps it from being replaced and destroyed while this request waits.
  Await<Done>(
      call_, {Wait::kOutside, Cause::kIndex},
      [&](auto resume) {
        index->NotifyAt(revision, [resume = std::move(resume)]() mutable { resume(Done{}); });
      },
      [this, index, request = std::move(request), done = std::move(done)](Done) mutable {
        ReadOnce(std::move(request), std::move(done));
      });
}

void PageReader::Scan(const Request& request, Finished done) {
  const int64_t limit =
      matcher_.matches_all() ? std::min(request.max_read, request.wanted) : request.max_read;
  const bool uses_cache = request.find_cached != nullptr && matcher_.matches_all();
  // Each time the newest view: an old one would be kept for as long as a client does not read.
  absl::StatusOr<kv::RangeResult> scanned =
      call_->face.store.view().Range({.range = request.range,
                                      .limit = limit,
                                      .revision = request.revision,
                                      .keys_only = uses_cache,
                                      .skip_count = true,
                                      .max_bytes = kMaxPageBytes});
  if (!scanned.ok()) return done(FromMember(scanned.status(), false));
  if (uses_cache) return ReadCandidates(request, CandidatesOfKeys(*scanned), std::move(done));
  ConvertAndSelect(*std::move(scanned), request.wanted, std::nullopt, std::move(done));
}

void PageReader::ReadCandidates(const Request& request, Candidates candidates, Finished done) {
  const StoreView view = call_->face.store.view();
  if (call_->resource().converter == nullptr) {
    return done(PageOfCandidates(matcher_, view, request.revision, std::move(candidates),
                                 static_cast<size_t>(request.wanted), request.find_cached));
  }
  // The selector must see the objects as the conversion webhook returns them.
  Result<SelectedPage> all =
      PageOfCandidates(Matcher(call_->resource(), {}), view, request.revision,
                       std::move(candidates), SIZE_MAX, nullptr);
  if (!all.ok()) return done(std::move(all));
  kv::RangeResult read;
  read.kvs = std::move(all->pairs);
  ConvertAndSelect(std::move(read), request.wanted, std::move(all->next_key), std::move(done));
}

void PageReader::ConvertAndSelect(kv::RangeResult read, int64_t wanted,
                                  std::optional<std::string> next_key, Finished done) {
  Pairs pairs = std::move(read.kvs);
  ConvertPairs(call_, std::move(pairs),
               [this, read = std::move(read), wanted, next_key = std::move(next_key),
                done = std::move(done)](Result<Pairs> converted) mutable {
                 if (!converted.ok()) return done(std::move(converted).error());
                 read.kvs = *std::move(converted);
                 Result<SelectedPage> page =
                     PageOfScan(matcher_, read, static_cast<size_t>(wanted));
                 if (page.ok() && !page->next_key) page->next_key = std::move(next_key);
                 done(std::move(page));
               });
}

}  // namespace pintle::server::kube
