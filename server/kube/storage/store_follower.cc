#include "server/kube/storage/store_follower.h"

#include <utility>

#include "absl/cleanup/cleanup.h"
#include "base/monotonic_clock.h"
#include "object/text.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kFollowedBytes = size_t{1} << 20;  // of events at a time
constexpr int64_t kFollowedPage = 500;              // pairs
constexpr int64_t kSealedNanoseconds = 1'000'000'000;

}  // namespace

StoreFollower::StoreFollower(Store& store, kv::KeyRange range, Listener listener)
    : store_(store), range_(std::move(range)), listener_(std::move(listener)) {}

bool StoreFollower::CatchUp() {
  if (!has_news()) return true;
  // Before the store can be believed nothing is known.
  if (!store_.is_usable()) return false;
  has_news_.store(false, std::memory_order_release);
  // A listener that throws has missed changes: the next request reloads instead of trusting it.
  absl::Cleanup reload_later = [this] {
    subscription_.reset();
    has_news_.store(true, std::memory_order_release);
  };
  const bool current =
      (subscription_ != nullptr && !WantsSealed() && !HasGapChanged() && TakeEvents()) || Load();
  if (!current) gap_ = std::make_shared<const StatusError>(KeysUnavailable());
  has_gap_ = gap_ != nullptr;
  Needs::Note(gap_);
  if (current) std::move(reload_later).Cancel();
  return current;
}

bool StoreFollower::WantsSealed() const {
  const int64_t sealed_at = sealed_at_.load(std::memory_order_relaxed);
  return sealed_at != 0 &&
         absl::ToUnixNanos(base::MonotonicNow()) - sealed_at >= kSealedNanoseconds;
}

bool StoreFollower::HasGapChanged() {
  if (gap_ == nullptr) return false;
  const Result<StoredPair> pair = ReadPair(store_.view().WithMissingKeys(), key_of_missing_);
  return !pair.ok() || !IsMissingKey(pair->value) || IsAwaitingKey(pair->value) != gap_->awaits_key;
}

void StoreFollower::Put(const kv::KeyValueView& pair) {
  if (IsSealed(pair.value))
    sealed_at_.store(absl::ToUnixNanos(base::MonotonicNow()), std::memory_order_relaxed);
  // A pending one takes precedence, so that requests wait for it.
  if (IsAwaitingKey(pair.value) || (gap_ == nullptr && IsMissingKey(pair.value))) {
    key_of_missing_ = pair.key;
    StatusError error = KeysUnavailable();
    error.awaits_key = IsAwaitingKey(pair.value);
    if (error.awaits_key) StrAppend(&error.message, ": ", WhySealed(pair.value));
    gap_ = std::make_shared<const StatusError>(std::move(error));
    has_gap_ = true;
  }
  listener_.put(pair);
}

bool StoreFollower::TellAll(const StoreView& view) {
  listener_.forget();
  gap_.reset();
  sealed_at_.store(0, std::memory_order_relaxed);
  kv::RangeRequest request;
  request.range = range_;
  request.limit = kFollowedPage;
  request.max_bytes = kMaxPageBytes;
  for (bool more = true; more;) {
    const Result<PairPage> page = ReadPairs(view, request);
    if (!page.ok()) return false;
    for (const StoredPair& pair : page->pairs) {
      Put(pair);
      request.range.key = kv::KeyAfter(pair.key);
    }
    more = page->more;
  }
  return true;
}

bool StoreFollower::Load() {
  const StoreView view = store_.view().WithMissingKeys();
  if (!TellAll(view)) return false;
  watch::SubscribeOptions options;
  options.range = range_;
  options.start_revision = view.revision() + 1;
  subscription_ = store_.Watch(std::move(options),
                               [this] { has_news_.store(true, std::memory_order_release); });
  subscription_->StandFor(0);  // no client's watch, so the metrics do not count it
  return true;
}

bool StoreFollower::TakeEvents() {
  for (bool more = true; more;) {
    const watch::Batch batch = subscription_->Next(kFollowedBytes);
    if (batch.compacted || !batch.error.ok()) return false;
    for (const watch::Delivered& delivered : batch.events) {
      const kv::Event& event = *delivered.event;
      kv::KeyValueView pair;
      if (event.type == kv::EventType::kDelete) {
        listener_.remove(event.key);
      } else if (event.kv != nullptr && kv::ParseKeyValue(*event.kv, pair)) {
        Put(pair);
      }
    }
    more = batch.more;
  }
  return true;
}

}  // namespace pintle::server::kube
