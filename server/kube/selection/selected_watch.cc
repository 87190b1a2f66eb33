#include "server/kube/selection/selected_watch.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

// By which a batch may grow to complete a revision.
constexpr size_t kMaxExcessBytes = size_t{1} << 20;

void AddTransition(kv::Event event, kv::EncodedKeyValue previous, bool was, bool is,
                   watch::Batch& batch) {
  if (!was && !is) return;
  event.type = is ? kv::EventType::kPut : kv::EventType::kDelete;
  event.create_revision = was ? 0 : event.revision.main;
  batch.events.push_back(
      {std::make_shared<const kv::Event>(std::move(event)), std::move(previous)});
}

bool IsInSelection(const Matcher& matcher, const kv::KeyValueView& pair, bool if_undecodable) {
  const Result<bool> matches = matcher.Matches(pair);
  return matches.ok() ? *matches : if_undecodable;
}

// False: the previous state is lost.
bool AddNarrowed(const Matcher& matcher, const watch::Delivered& delivered, watch::Batch& batch) {
  const kv::Event& event = *delivered.event;
  const bool is_put = event.type == kv::EventType::kPut;
  kv::KeyValueView before, after;
  const bool existed = delivered.prev_kv != nullptr &&
                       kv::ParseKeyValue(*delivered.prev_kv, before) && !IsSealed(before.value);
  const bool created = is_put && event.create_revision == event.revision.main;
  if (!existed && !created) return false;
  const bool exists = is_put && kv::ParseKeyValue(*event.kv, after);
  // An undecodable value ends the watch with an error. It must not look like a deletion.
  AddTransition(event, delivered.prev_kv,
                existed && IsInSelection(matcher, before, /*if_undecodable=*/false),
                exists && IsInSelection(matcher, after, /*if_undecodable=*/true), batch);
  return true;
}

class SelectedSubscription final : public watch::Subscription {
 public:
  SelectedSubscription(Store& store, IndexSet& indexes, net::Executor& executor,
                       const Matcher& matcher, FeedWatcher watcher)
      : store_(store),
        indexes_(indexes),
        loop_(executor.loop()),
        matcher_(matcher),
        watcher_(std::move(watcher)) {
    const bool compacted = watcher_.next_revision < store.view().compact_revision();
    if (compacted || !JoinIndex()) FollowStore(watcher_.next_revision);
  }
  ~SelectedSubscription() override { LeaveIndex(); }

  watch::Batch Next(size_t max_bytes) override {
    return own_ == nullptr ? NextFromIndex(max_bytes) : NextFromStore(max_bytes);
  }
  bool behind() const override { return own_ != nullptr && own_->behind(); }
  int64_t synced_revision() const override {
    if (own_ != nullptr) return own_->synced_revision();
    return taken_.empty() ? index_->SyncedRevision(watcher_) : -1;
  }
  void StandFor(int64_t /*watches*/) override {}

 private:
  // The caller then narrows the events, after their conversion.
  bool is_converted() const { return matcher_.resource().converter != nullptr; }

  bool JoinIndex() {
    std::shared_ptr<CollectionIndex> index = indexes_.Of(matcher_.resource());
    index->RunOn(loop_);
    if (!index->Attach(watcher_)) return false;
    index_ = std::move(index);
    own_.reset();
    return true;
  }

  void LeaveIndex() {
    if (index_ != nullptr) std::exchange(index_, nullptr)->Detach(watcher_);
    taken_.clear();
  }

  void FollowStore(int64_t revision) {
    watcher_.next_revision = left_at_ = revision;
    own_ = store_.Watch({.range = watcher_.range,
                         .start_revision = revision,
                         .prev_kv = true,
                         .large_revisions = watch::LargeRevisions::kInParts},
                        watcher_.wake, OnPendingKey::kWait);
  }

  watch::Batch NextFromStore(size_t max_bytes) {
    watch::Batch batch = own_->Next(max_bytes);
    const int64_t through =
        batch.events.empty() ? own_->synced_revision() : batch.events.back().event->revision.main;
    if (!is_converted()) NarrowToSelection(matcher_, batch);
    if (batch.partial) return batch;
    watcher_.next_revision = std::max(watcher_.next_revision, through + 1);
    // Only after progress: the index may be unable to serve the revision at which it was left.
    if (!batch.compacted && batch.error.ok() && watcher_.next_revision > left_at_ && JoinIndex())
      batch.more = true;
    return batch;
  }

  watch::Batch NextFromIndex(size_t max_bytes) {
    watch::Batch batch;
    // What was queued since an earlier Take may have used up its wake-up.
    batch.more = !taken_.empty();
    if (taken_.empty()) {
      const CollectionIndex::Taken taken = index_->Take(watcher_, taken_);
      batch.more = taken != CollectionIndex::Taken::kAll;
      if (taken == CollectionIndex::Taken::kLost) {
        LeaveIndex();
        FollowStore(watcher_.next_revision);
      }
    }
    if (taken_.empty()) return batch;
    const StoreView view = store_.view();
    auto change = taken_.begin();
    for (size_t bytes = 0; change != taken_.end(); ++change) {
      const int64_t revision = (*change)->revision.main;
      if (bytes > max_bytes && revision != batch.revision) break;
      batch.revision = revision;
      const bool is_large = bytes > max_bytes && bytes - max_bytes > kMaxExcessBytes;
      if (!is_large && AddChange(view, **change, batch, bytes)) continue;
      // The store returns a large revision in parts, and knows why a record cannot be read.
      std::erase_if(batch.events,
                    [&](const auto& each) { return each.event->revision.main == revision; });
      LeaveIndex();
      FollowStore(revision);
      batch.more = true;
      return batch;
    }
    taken_.erase(taken_.begin(), change);
    if (taken_.empty()) taken_.shrink_to_fit();
    batch.more = batch.more || !taken_.empty();
    return batch;
  }

  // False: a state that it needs cannot be read.
  bool AddChange(const StoreView& view, const ObjectChange& change, watch::Batch& batch,
                 size_t& bytes) const {
    const bool opaque = is_converted() || change.before.is_opaque() || change.after.is_opaque();
    const bool was = change.before.MayMatch(matcher_.requirements());
    const bool is = change.after.MayMatch(matcher_.requirements());
    const auto read = [&](bool needed, kv::Revision revision, kv::EncodedKeyValue& pair) {
      if (needed) pair = view.Record(revision);
      bytes += pair == nullptr ? 0 : pair->size();
      return !needed || (pair != nullptr && !IsAwaitingKey(pair));
    };
    kv::Event event{.type = change.after.exists ? kv::EventType::kPut : kv::EventType::kDelete,
                    .revision = change.revision,
                    .key = change.key,
                    .kv = nullptr,
                    .create_revision = change.before.exists ? 0 : change.revision.main,
                    .previous = change.previous};
    kv::EncodedKeyValue previous;
    if (!read(opaque ? change.after.exists : is, change.revision, event.kv) ||
        !read(opaque ? change.before.exists : !is, change.previous, previous))
      return false;
    if (!opaque) {
      AddTransition(std::move(event), std::move(previous), was, is, batch);
      return true;
    }
    watch::Delivered whole{std::make_shared<const kv::Event>(std::move(event)), previous};
    if (!is_converted()) return AddNarrowed(matcher_, whole, batch);
    batch.events.push_back(std::move(whole));
    return true;
  }

  Store& store_;
  IndexSet& indexes_;
  net::Executor& loop_;
  const Matcher& matcher_;
  mutable FeedWatcher watcher_;
  // Exactly one of the two is set.
  std::shared_ptr<CollectionIndex> index_;
  std::unique_ptr<watch::Subscription> own_;
  std::vector<ChangePtr> taken_;  // from the index, and not returned yet
  int64_t left_at_ = 0;
};

}  // namespace

void NarrowToSelection(const Matcher& matcher, watch::Batch& batch) {
  for (const watch::Delivered& delivered : std::exchange(batch.events, {})) {
    if (AddNarrowed(matcher, delivered, batch)) continue;
    batch.compacted = true;
    batch.compact_revision = delivered.event->revision.main;
    return;
  }
}

std::unique_ptr<watch::Subscription> SubscribeToSelection(
    Store& store, IndexSet& indexes, net::Executor& executor, const Matcher& matcher,
    kv::KeyRange range, int64_t start_revision, std::function<void()> wake) {
  return std::make_unique<SelectedSubscription>(
      store, indexes, executor, matcher,
      FeedWatcher{std::move(range), matcher.requirements(), std::move(wake), start_revision});
}

}  // namespace pintle::server::kube
