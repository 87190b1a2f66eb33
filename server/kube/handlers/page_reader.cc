#include "server/kube/handlers/page_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "object/model/document/selectors.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/selection/index_set.h"

namespace pintle::server::kube {
namespace {

// Up to so many objects are scanned: always, and instead of waiting for an index to load.
constexpr int64_t kAlwaysScanned = 32;
constexpr int64_t kScannedWhileLoading = 2000;

// A client that does not read leaves its page in memory.
size_t PageBytesOf(const Call& call) {
  constexpr size_t kSmallPageBytes = size_t{16} << 10;
  return call.ticket->is_short_of_memory() ? kSmallPageBytes : kMaxPageBytes;
}

}  // namespace

PageReader::PageReader(CallPtr call, const Selection& selection)
    : call_(std::move(call)), matcher_(call_->face.store, call_->resource(), selection) {}

int64_t PageReader::ObjectsIn(const kv::KeyRange& range) {
  if (!objects_) objects_ = call_->face.store.view().Count(range).value_or(0);
  return *objects_;
}

void PageReader::Read(Request request, Finished done) {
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
  if (lookup.candidates) {
    return ConvertAndNarrow(
        ReadCandidates(call_->face.store.view(), request.revision, *std::move(lookup.candidates),
                       request.find_cached, PageBytesOf(*call_)),
        request.wanted, std::move(done));
  }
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
  const bool needs_all_values = request.find_cached == nullptr && matcher_.matches_all();
  const size_t max_bytes = PageBytesOf(*call_);
  // Each time the newest view: an old one would be kept for as long as a client does not read.
  const StoreView view = call_->face.store.view();
  absl::StatusOr<kv::RangeResult> scanned = view.Range({.range = request.range,
                                                        .limit = limit,
                                                        .revision = request.revision,
                                                        .keys_only = !needs_all_values,
                                                        .skip_count = true,
                                                        .max_bytes = max_bytes});
  if (!scanned.ok()) return done(FromMember(scanned.status(), false));
  ConvertAndNarrow(needs_all_values ? PageOfValues(*std::move(scanned))
                                    : ReadCandidates(view, request.revision,
                                                     CandidatesOfKeys(matcher_, *scanned),
                                                     request.find_cached, max_bytes),
                   request.wanted, std::move(done));
}

// A selector must see the objects as the conversion webhook returns them.
void PageReader::ConvertAndNarrow(Result<SelectedPage> page, int64_t wanted, Finished done) {
  if (!page.ok()) return done(std::move(page));
  if (call_->resource().converter == nullptr)
    return done(NarrowPage(matcher_, static_cast<size_t>(wanted), *std::move(page)));
  Pairs pairs;
  for (PageEntry& entry : page->entries) pairs.push_back(std::move(entry.pair));
  ConvertPairs(call_, std::move(pairs),
               [this, page = *std::move(page), wanted,
                done = std::move(done)](Result<Pairs> served) mutable {
                 if (!served.ok()) return done(std::move(served).error());
                 if (const auto index = call_->face.indexes->Find(call_->resource()))
                   index->AddConverted(*served);
                 auto pair = served->begin();
                 for (PageEntry& entry : page.entries) entry.pair = std::move(*pair++);
                 done(NarrowPage(matcher_, static_cast<size_t>(wanted), std::move(page)));
               });
}

}  // namespace pintle::server::kube
