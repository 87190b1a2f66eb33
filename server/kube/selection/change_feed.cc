#include "server/kube/selection/change_feed.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/hash/hash.h"
#include "object/model/document/selectors.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kChangeBytes = 232;  // with its allocations and its place in the log

// An empty key is the route of the watchers that require no particular value.
size_t RouteOfValue(std::string_view scope, std::string_view key, std::string_view value) {
  return absl::HashOf(scope, key, value);
}

// The values after a change are the table's, or the next change's.
size_t BytesOfChange(const ObjectChange& change) {
  const bool owns = change.before.values != nullptr && change.before.values != change.after.values;
  return kChangeBytes + change.key.size() + (owns ? change.before.values->bytes() : 0);
}

size_t BitOfValue(std::string_view key, std::string_view value) {
  return absl::HashOf(key, value) % ValueBits().size();
}

ValueBits BitsOfState(const ObjectState& state) {
  ValueBits bits;
  if (state.is_opaque()) return bits.set();
  if (state.exists)
    state.values->ForEach(
        [&](std::string_view key, std::string_view value) { bits.set(BitOfValue(key, value)); });
  return bits;
}

// A change that concerns the watcher has a bit of each of these.
std::vector<ValueBits> RequiredBits(const FeedWatcher& watcher) {
  std::vector<ValueBits> required;
  for (const LabelSelector::Requirement& requirement : watcher.requirements) {
    if (requirement.op != LabelSelector::Operator::kIn) continue;
    ValueBits& any = required.emplace_back();
    for (const std::string& value : requirement.values) any.set(BitOfValue(requirement.key, value));
  }
  return required;
}

bool Concerns(const ObjectChange& change, const FeedWatcher& watcher) {
  if (change.revision.main < watcher.next_revision || !watcher.range.Contains(change.key))
    return false;
  if (change.after.MayMatch(watcher.requirements)) return true;
  const bool same = change.after.exists && change.before.values == change.after.values;
  return !same && change.before.MayMatch(watcher.requirements);
}

void WakeOnce(FeedWatcher& watcher) {
  if (!std::exchange(watcher.awake, true)) watcher.wake();
}

}  // namespace

void ChangeFeed::Append(ObjectChange change) {
  bytes_ += BytesOfChange(change);
  change.bits = BitsOfState(change.after);
  // Most updates change no selector value, and then both states share one pointer.
  if (change.before.values == nullptr || change.before.values != change.after.values)
    change.bits |= BitsOfState(change.before);
  const ChangePtr& added = log_.emplace_back(std::make_shared<ObjectChange>(std::move(change)));
  if (watchers_.empty()) return;
  if (added->before.is_opaque() || added->after.is_opaque()) {
    for (FeedWatcher* watcher : watchers_) Offer(*watcher, added);
    return;
  }
  const std::string_view key = added->key;
  Route(added, prefix_);
  if (const size_t slash = key.find('/', prefix_.size()); slash != std::string_view::npos)
    Route(added, key.substr(0, slash + 1));
  OfferAt(RouteOfValue(key, "", ""), added);
}

void ChangeFeed::Route(const ChangePtr& change, std::string_view scope) {
  const auto offer = [&](std::string_view key, std::string_view value) {
    OfferAt(RouteOfValue(scope, key, value), change);
  };
  offer("", "");
  if (change->after.exists) change->after.values->ForEach(offer);
  if (change->before.exists && change->before.values != change->after.values)
    change->before.values->ForEach(offer);
}

void ChangeFeed::OfferAt(size_t route, const ChangePtr& change) {
  const auto found = routes_.find(route);
  if (found == routes_.end()) return;
  for (FeedWatcher* watcher : found->second) Offer(*watcher, change);
}

void ChangeFeed::Offer(FeedWatcher& watcher, const ChangePtr& change) {
  const bool has_it = !watcher.queue.empty() && watcher.queue.back() == change;
  if (!watcher.live || has_it || !Concerns(*change, watcher)) return;
  if (watcher.queue.size() < kMaxQueued) {
    watcher.queue.push_back(change);
  } else {
    watcher.next_revision = watcher.queue.front()->revision.main;
    watcher.live = false;
    watcher.queue = {};
  }
  WakeOnce(watcher);
}

void ChangeFeed::AdvanceTo(int64_t revision) { revision_ = std::max(revision_, revision); }

void ChangeFeed::Trim(int64_t compacted, size_t max_bytes) {
  while (!log_.empty()) {
    const int64_t oldest = log_.front()->revision.main;
    if (oldest > std::max(compacted, base_revision_) && bytes_ <= max_bytes) return;
    base_revision_ = oldest;
    bytes_ -= BytesOfChange(*log_.front());
    log_.pop_front();
  }
}

ChangeFeed::Log::const_iterator ChangeFeed::FirstFrom(int64_t revision) const {
  return std::ranges::lower_bound(log_, revision, {},
                                  [](const ChangePtr& change) { return change->revision.main; });
}

void ChangeFeed::AddPastCandidates(Requirements requirements, const kv::KeyRange& range,
                                   int64_t revision, size_t limit, Candidates& candidates) const {
  std::vector<Candidates::Candidate>& sorted = candidates.sorted;
  const size_t known = sorted.size();
  for (auto each = FirstFrom(revision + 1); each != log_.end(); ++each) {
    const ObjectChange& change = **each;
    // Only a key's first change after `revision` tells what it was then.
    const bool in_part = change.previous.main <= revision && range.Contains(change.key) &&
                         (!candidates.next_key || change.key < *candidates.next_key);
    if (in_part && change.before.MayMatch(requirements)) sorted.push_back({change.key, 0});
  }
  if (sorted.size() == known) return;
  std::ranges::sort(sorted, {}, &Candidates::Candidate::key);
  const auto same_key = [](const auto& left, const auto& right) { return left.key == right.key; };
  sorted.erase(std::unique(sorted.begin(), sorted.end(), same_key), sorted.end());
  if (sorted.size() <= limit) return;
  candidates.next_key = std::move(sorted[limit].key);
  sorted.resize(limit);
}

// Of `app=web,node=n1`, `app=web,node=n2`, … all but the first are routed by their node.
std::vector<size_t> ChangeFeed::LeastSharedRoutes(const FeedWatcher& watcher) const {
  const std::string_view scope = watcher.range.key;
  std::vector<size_t> best = {RouteOfValue(scope, "", "")};
  if (watcher.range.single()) return best;
  size_t best_sharers = SIZE_MAX;
  for (const LabelSelector::Requirement& requirement : watcher.requirements) {
    if (requirement.op != LabelSelector::Operator::kIn) continue;
    std::vector<size_t> routes;
    size_t sharers = 0;
    for (const std::string& value : requirement.values) {
      const auto found =
          routes_.find(routes.emplace_back(RouteOfValue(scope, requirement.key, value)));
      if (found != routes_.end()) sharers += found->second.size();
    }
    if (sharers >= best_sharers) continue;
    best = std::move(routes);
    best_sharers = sharers;
  }
  return best;
}

void ChangeFeed::Attach(FeedWatcher& watcher) {
  watcher.live = watcher.next_revision > revision_;
  watcher.awake = false;
  watcher.routes = LeastSharedRoutes(watcher);
  watchers_.insert(&watcher);
  for (const size_t route : watcher.routes) routes_[route].insert(&watcher);
  if (!watcher.live) WakeOnce(watcher);
}

void ChangeFeed::Detach(FeedWatcher& watcher) {
  watchers_.erase(&watcher);
  for (const size_t route : std::exchange(watcher.routes, {})) {
    const auto found = routes_.find(route);
    if (found == routes_.end()) continue;
    found->second.erase(&watcher);
    if (found->second.empty()) routes_.erase(found);
  }
  if (!watcher.queue.empty()) {
    watcher.next_revision = watcher.queue.front()->revision.main;
  } else if (watcher.live) {
    watcher.next_revision = std::max(watcher.next_revision, revision_ + 1);
  }
  watcher.live = false;
  watcher.queue = {};
}

void ChangeFeed::WakeAll() {
  for (FeedWatcher* watcher : watchers_) WakeOnce(*watcher);
}

bool ChangeFeed::Take(FeedWatcher& watcher, std::vector<ChangePtr>& changes) const {
  if (watcher.live) {
    for (ChangePtr& change : std::exchange(watcher.queue, {})) changes.push_back(std::move(change));
  } else {
    if (watcher.next_revision <= base_revision_) return false;
    const std::vector<ValueBits> required = RequiredBits(watcher);
    size_t examined = 0;
    int64_t revision = 0;
    for (auto each = FirstFrom(watcher.next_revision); each != log_.end(); ++each, ++examined) {
      const bool starts_revision =
          std::exchange(revision, (*each)->revision.main) != (*each)->revision.main;
      if (starts_revision && (examined >= kMaxExamined || changes.size() >= kMaxQueued)) {
        watcher.next_revision = revision;
        return true;
      }
      const auto is_present = [&each](const ValueBits& any) { return ((*each)->bits & any).any(); };
      if (std::ranges::all_of(required, is_present) && Concerns(**each, watcher))
        changes.push_back(*each);
    }
  }
  watcher.next_revision = std::max(watcher.next_revision, revision_ + 1);
  watcher.live = true;
  watcher.awake = false;
  return true;
}

}  // namespace pintle::server::kube
