#include "server/kube/selection/collection_index.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "kv/errors.h"
#include "net/io/guarded_executor.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/storage/served_objects.h"

namespace pintle::server::kube {
namespace {

// One piece of work takes a few milliseconds.
constexpr int64_t kLoadedPerStep = 128;
constexpr size_t kFollowedBytesPerStep = size_t{512} << 10;
constexpr int kStepsPerLookup = 3;

// The feed of a large collection starts in the past: after a restart thousands of watches resume
// from there, and would each read that history for themselves.
int64_t FirstRevision(const StoreView& view, const kv::KeyRange& collection) {
  constexpr int64_t kLargeCollection = 5000;
  constexpr int64_t kMaxReplayed = 60'000;
  const absl::StatusOr<kv::RangeResult> all = view.Range({.range = collection, .count_only = true});
  if (!all.ok() || all->count < kLargeCollection) return view.revision();
  return std::max({int64_t{1}, view.compact_revision(),
                   view.revision() - std::min(2 * all->count, kMaxReplayed)});
}

std::optional<JsonProjection> SharedPart(const Resource& resource, const ValuesReader& reader) {
  if (ReferenceFieldsOf(resource).empty()) return std::nullopt;
  JsonProjection both = reader.projection();
  both.AddPathsOf(EdgeProjection(resource));
  both.Add("kind");  // by which a stored value is known as ours
  return both;
}

}  // namespace

CollectionIndex::CollectionIndex(Store& store, Resource resource,
                                 std::shared_ptr<IndexBudget> budget, bool may_replay)
    : store_(store),
      resource_(std::move(resource)),
      reader_(resource_),
      shared_part_(SharedPart(resource_, reader_)),
      budget_(std::move(budget)),
      unloaded_(CollectionRange(resource_, "")),
      feed_(std::string(unloaded_.key),
            may_replay ? FirstRevision(store.view(), unloaded_) : store.view().revision()) {
  if (shared_part_) edges_.emplace(resource_);
}

CollectionIndex::~CollectionIndex() { budget_->used_bytes -= charged_bytes_; }

void CollectionIndex::Scheduler::Schedule(const std::shared_ptr<Scheduler>& self) {
  if (!has_executor || scheduled.exchange(true)) return;
  executor->Post([self] {
    self->scheduled = false;
    if (const auto alive = self->index.lock()) alive->Step();
  });
}

void CollectionIndex::RunOn(net::Executor& executor) {
  if (scheduler_->has_executor) return;
  const base::MutexLock lock(mutex_);
  if (scheduler_->has_executor) return;
  scheduler_->index = weak_from_this();
  scheduler_->executor = std::make_shared<net::BackgroundExecutor>(
      executor, StrCat("the index of ", resource_.qualified()));
  scheduler_->has_executor = true;
  scheduler_->Schedule(scheduler_);
}

void CollectionIndex::Step() {
  const base::MutexLock lock(mutex_);
  const bool more = Advance();
  std::erase_if(waiters_, [&](Waiter& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (more && !HasReached(waiter.revision)) return false;
    waiter.post();
    return true;
  });
  if (more) scheduler_->Schedule(scheduler_);
}

void CollectionIndex::BlockUntil(int64_t revision) {
  const base::MutexLock lock(mutex_);
  bool more = false;
  while (!HasReached(revision) && (more = Advance())) continue;
  if (more) scheduler_->Schedule(scheduler_);
}

bool CollectionIndex::ReadEdges(int64_t revision, absl::FunctionRef<void(const EdgeTable&)> read) {
  BlockUntil(revision);
  const base::MutexLock lock(mutex_);
  if (HasReached(revision)) read(*edges_);
  return HasReached(revision);
}

bool CollectionIndex::Advance() {
  // Objects that it could not read match every selector. A new index will know them.
  if (status_.ok() && subscription_ != nullptr && keys_at_miss_ &&
      store_.arrived_keys() != *keys_at_miss_)
    End(absl::AbortedError("a KMS plugin has returned a key"));
  if (!status_.ok()) return false;
  absl::Cleanup half_updated = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    End(absl::InternalError("unexpected exception"));
  };
  bool more = true;
  if (subscription_ == nullptr) {
    LoadPage();
  } else {
    more = FollowBatch();
  }
  std::move(half_updated).Cancel();
  Charge();
  return more && status_.ok();
}

void CollectionIndex::Charge() {
  const size_t bytes = table_.bytes() + feed_.bytes() + (edges_ ? edges_->bytes() : 0);
  budget_->used_bytes += bytes - std::exchange(charged_bytes_, bytes);
}

void CollectionIndex::LoadPage() {
  const uint64_t keys = store_.arrived_keys();
  const absl::StatusOr<kv::RangeResult> page =
      store_.view().WithMissingKeys().Range({.range = unloaded_,
                                             .limit = kLoadedPerStep,
                                             .revision = feed_.revision(),
                                             .skip_count = true,
                                             .max_bytes = kFollowedBytesPerStep});
  if (!page.ok()) return End(page.status());
  for (const kv::EncodedKeyValue& encoded : page->kvs) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(*encoded, pair)) return End(absl::DataLossError("unreadable pair"));
    if (!keys_at_miss_ && IsMissingKey(pair.value)) keys_at_miss_ = keys;
    std::string narrowed;
    Narrow(pair, narrowed);
    ValuesPtr values = ValuesOf(pair);
    table_.Put(pair.key, pair.mod_revision, values);
    PutEdges(pair);
    unloaded_.key = kv::KeyAfter(pair.key);
  }
  if (page->more) return;
  subscription_ = store_.Watch(
      {.range = CollectionRange(resource_, ""), .start_revision = feed_.revision() + 1},
      [scheduler = scheduler_] { scheduler->Schedule(scheduler); });
  ReportWatchers();
}

// In the metrics all its watchers are one watch, and lists and the node graph are none.
void CollectionIndex::ReportWatchers() {
  if (subscription_ != nullptr) subscription_->StandFor(feed_.has_watchers() ? 1 : 0);
}

bool CollectionIndex::FollowBatch() {
  const watch::Batch batch = subscription_->Next(kFollowedBytesPerStep);
  if (batch.compacted || !batch.error.ok()) {
    End(batch.compacted ? kv::ErrCompacted() : batch.error);
    return false;
  }
  for (const watch::Delivered& delivered : batch.events) Apply(*delivered.event);
  if (!batch.events.empty()) {
    feed_.AdvanceTo(batch.events.back().event->revision.main);
    const bool over_budget = budget_->used_bytes > budget_->max_bytes;
    feed_.Trim(store_.view().compact_revision(), over_budget ? 0 : budget_->max_feed_bytes);
  }
  if (batch.more) return true;
  const int64_t synced = subscription_->synced_revision();
  feed_.AdvanceTo(synced);
  // Either an event has just arrived, or the store is older than the index.
  return synced < 0 && (!batch.events.empty() || store_.view().revision() > feed_.revision());
}

void CollectionIndex::Apply(const kv::Event& event) {
  ObjectChange change{std::string(event.key), event.revision, event.previous, {}, {}};
  if (event.type == kv::EventType::kDelete) {
    change.before = table_.Remove(event.key);
    if (edges_) edges_->Remove(event.key);
  } else {
    kv::KeyValueView pair;
    const bool is_parsed = kv::ParseKeyValue(*event.kv, pair);
    std::string narrowed;
    Narrow(pair, narrowed);
    change.after = {true, is_parsed ? ValuesOf(pair) : nullptr};
    change.before = table_.Put(event.key, event.revision.main, change.after.values);
    pair.key = event.key;
    PutEdges(pair);
  }
  feed_.Append(std::move(change));
}

// So that a whole pod is decoded and scanned once, and not for its values and again for its edges.
void CollectionIndex::Narrow(kv::KeyValueView& pair, std::string& buffer) const {
  if (resource_.shape == nullptr && !IsOwnValue(pair.value)) {
    const Result<ServedPair> served =
        ServedObjects(store_, resource_).Of(pair, ServedObjects::Use::kIntermediate);
    if (!served.ok()) return;
    pair = *served;
    pair.value = buffer = served->value;
  }
  if (!shared_part_) return;
  if (std::optional<std::string> part = ProjectStored(resource_, pair.value, *shared_part_))
    pair.value = buffer = *std::move(part);
}

ValuesPtr CollectionIndex::ValuesOf(const kv::KeyValueView& pair) const {
  return budget_->used_bytes > budget_->max_bytes ? nullptr
                                                  : reader_.Read(pair, table_.ValuesAt(pair.key));
}

// Objects with many edges get only half of the budget, so that they cannot crowd out the others.
void CollectionIndex::PutEdges(const kv::KeyValueView& pair) {
  if (!edges_) return;
  const size_t used = budget_->used_bytes, half = budget_->max_bytes / 2;
  const size_t room = std::max(ValuesReader::kMaxBytes, half - std::min(half, used));
  edges_->Put(pair, used > budget_->max_bytes ? 0 : room);
  Charge();
}

void CollectionIndex::End(absl::Status status) {
  status_ = std::move(status);
  subscription_.reset();
  table_ = {};
  edges_.reset();
  feed_.WakeAll();
  scheduler_->Schedule(scheduler_);  // for the waiters
}

void CollectionIndex::Retire() {
  const base::MutexLock lock(mutex_);
  End(absl::AbortedError("the CRD has changed"));
  feed_.Trim(feed_.revision(), /*max_bytes=*/0);
  Charge();
}

bool CollectionIndex::is_loading() const {
  const base::MutexLock lock(mutex_);
  return status_.ok() && subscription_ == nullptr;
}

absl::Status CollectionIndex::status() const {
  const base::MutexLock lock(mutex_);
  return status_;
}

bool CollectionIndex::HasReached(int64_t revision) const {
  return subscription_ != nullptr && feed_.revision() >= revision;
}

CollectionIndex::Lookup CollectionIndex::Find(Requirements requirements, const kv::KeyRange& range,
                                              int64_t revision, size_t limit) {
  const base::MutexLock lock(mutex_);
  if (revision < feed_.base_revision()) return {};
  bool more = status_.ok();
  // While others wait it is far behind, and the loop must not be held up by each of them.
  const bool follows_here = subscription_ != nullptr && waiters_.empty();
  for (int i = 0; follows_here && more && !HasReached(revision) && i < kStepsPerLookup; ++i) {
    more = Advance();
    if (more) scheduler_->Schedule(scheduler_);
  }
  if (!HasReached(revision)) return {.candidates = std::nullopt, .worth_waiting = more};
  if (revision < feed_.base_revision()) return {};
  Candidates candidates = table_.Find(requirements, range, limit);
  feed_.AddPastCandidates(requirements, range, revision, limit, candidates);
  return {.candidates = std::move(candidates)};
}

void CollectionIndex::AddConverted(std::span<const kv::EncodedKeyValue> served) {
  const base::MutexLock lock(mutex_);
  for (const kv::EncodedKeyValue& encoded : served) {
    kv::KeyValueView pair;
    if (encoded == nullptr || !kv::ParseKeyValue(*encoded, pair) || !IsServed(pair) ||
        !table_.LacksValues(pair.key, pair.mod_revision))
      continue;
    ValuesPtr values = ValuesOf(pair);
    table_.Put(pair.key, pair.mod_revision, values);
  }
  Charge();
}

void CollectionIndex::NotifyAt(int64_t revision, absl::AnyInvocable<void()> post) {
  const base::MutexLock lock(mutex_);
  waiters_.push_back({revision, std::move(post)});
  scheduler_->Schedule(scheduler_);
}

void CollectionIndex::DropWaiters() {
  std::vector<Waiter> dropped;  // destroyed after the mutex is released
  const base::MutexLock lock(mutex_);
  dropped.swap(waiters_);
}

bool CollectionIndex::Attach(FeedWatcher& watcher) {
  const base::MutexLock lock(mutex_);
  if (!status_.ok() || watcher.next_revision <= feed_.base_revision()) return false;
  feed_.Attach(watcher);
  ReportWatchers();
  return true;
}

void CollectionIndex::Detach(FeedWatcher& watcher) {
  const base::MutexLock lock(mutex_);
  feed_.Detach(watcher);
  ReportWatchers();
}

CollectionIndex::Taken CollectionIndex::Take(FeedWatcher& watcher,
                                             std::vector<ChangePtr>& changes) {
  const base::MutexLock lock(mutex_);
  if (!status_.ok() || !feed_.Take(watcher, changes)) return Taken::kLost;
  return watcher.live ? Taken::kAll : Taken::kSome;
}

int64_t CollectionIndex::SyncedRevision(FeedWatcher& watcher) {
  const base::MutexLock lock(mutex_);
  // Writes to other resources advance the revision without waking the index.
  if (subscription_ != nullptr) feed_.AdvanceTo(subscription_->synced_revision());
  const bool synced = status_.ok() && watcher.live && watcher.queue.empty() &&
                      feed_.revision() >= watcher.next_revision - 1;
  return synced ? feed_.revision() : -1;
}

}  // namespace pintle::server::kube
