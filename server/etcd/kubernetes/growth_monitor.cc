#include "server/etcd/kubernetes/growth_monitor.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace pintle::server::etcd {
namespace {

// Growth counts half once the store has reached a new high by this share of the quota. It also
// does after an hour, but not near the quota, where the slowest growth has to add up. A fall is
// remembered only up to this share, or the last episode would hide the next one.
constexpr int64_t kAgingShare = 40;
constexpr absl::Duration kAgingInterval = absl::Hours(1);
constexpr int64_t kNoiseShare = 1000;  // of the quota: less is neither reviewed nor named
// Of the space that is left: what a kind must have added to be blocked, and what the store must
// add after one block before the next.
constexpr int64_t kBlockedGrowthShare = 16, kNextBlockShare = 8;
constexpr int kMaxBlocks = 100, kMaxNamespacesOfKind = 3;
// Beyond this, further namespaces count only for their kind. Beyond twice this, nothing new does.
constexpr size_t kMaxGrowthRows = 20'000;
constexpr size_t kMaxRootCandidates = 1000;
constexpr absl::Duration kPausePerProbe = absl::Milliseconds(20);

}  // namespace

const replica::SpaceRecord::State::Block* FindBlock(const replica::SpaceRecord::State& state,
                                                    const KindKey& key) {
  for (const auto& block : state.blocks()) {
    if (block.prefix() == key.kind || block.prefix() == key.name_space) return &block;
  }
  return nullptr;
}

std::shared_ptr<const KubernetesRoots> GrowthMonitor::roots() const {
  const base::MutexLock lock(mutex_);
  return roots_;
}

void GrowthMonitor::AddCandidate(std::string_view root, int64_t bytes, Candidates& candidates) {
  const auto candidate = candidates.emplace(root, 0).first;
  candidate->second += bytes;
  if (candidate->second <= 0 || candidates.size() > kMaxRootCandidates) candidates.erase(candidate);
}

void GrowthMonitor::Loading(const kv::KeySize& size) {
  if (const std::string_view root = RootOfDefaultNamespace(size.key); !root.empty())
    AddCandidate(root, size.live_bytes + size.history_bytes, loading_);
}

void GrowthMonitor::Loaded(const kv::ReadView& view) {
  {
    const base::MutexLock lock(mutex_);
    is_tracking_ = false;
    candidates_ = std::exchange(loading_, {});
  }
  FindRoots(view);
}

void GrowthMonitor::TrackCandidate(std::string_view root, int64_t bytes) {
  const base::MutexLock lock(mutex_);
  AddCandidate(root, bytes, candidates_);
}

void GrowthMonitor::Track(std::string_view key, int64_t bytes) {
  const base::MutexLock lock(mutex_);
  const std::optional<KindKey> kind = roots_->Parse(key);
  if (!kind) return;
  auto row = growth_.find(kind->name_space);
  if (row == growth_.end() && growth_.size() < 2 * kMaxGrowthRows)
    row = growth_.emplace(growth_.size() < kMaxGrowthRows ? kind->name_space : kind->kind, 0).first;
  if (row != growth_.end()) row->second = std::max(row->second + bytes, -quota_ / kAgingShare);
}

void GrowthMonitor::Tick(absl::Time now) {
  if (quota_ > 0 && now >= next_root_search_) {
    next_root_search_ = now + kPausePerProbe * FindRoots(*store_.view());
    AgeIfDue(now);
  }
  Review();
  shrink_.Tick(now);
}

int GrowthMonitor::FindRoots(const kv::ReadView& view) {
  std::set<std::string> candidates;
  {
    const base::MutexLock lock(mutex_);
    for (const auto& [root, bytes] : candidates_) candidates.insert(root);
  }
  auto roots =
      std::make_shared<const KubernetesRoots>(KubernetesRoots::Find(view, std::move(candidates)));
  const base::MutexLock lock(mutex_);
  roots_ = std::move(roots);
  has_roots_ = !roots_->prefixes.empty();
  return roots_->probes;
}

void GrowthMonitor::AgeIfDue(absl::Time now) {
  const int64_t used = store_.size_bytes();
  if (now < next_aging_ || used >= replica::PercentOf(quota_, replica::kBlockGrowthPercent)) return;
  next_aging_ = now + kAgingInterval;
  const base::MutexLock lock(mutex_);
  Age(used);
}

void GrowthMonitor::Age(int64_t used) {
  for (auto& [prefix, bytes] : growth_) bytes /= 2;
  std::erase_if(growth_, [](const auto& row) { return row.second == 0; });
  aged_at_bytes_ = used;
}

void GrowthMonitor::Review() {
  // The record comes first, or a block could be judged by the size from before it.
  const std::shared_ptr<const replica::SpaceRecord::State> now = record_.Get();
  const int64_t used = store_.size_bytes(),
                tracked_from = replica::PercentOf(quota_, replica::kTrackGrowthPercent);
  const bool tracks = has_roots() && used >= tracked_from;
  next_review_bytes_ = tracks ? used + quota_ / kNoiseShare : tracked_from;
  {
    const base::MutexLock lock(mutex_);
    const bool begins_or_ends = is_tracking_.exchange(tracks) != tracks;
    if (begins_or_ends) growth_.clear();
    if (begins_or_ends || used >= aged_at_bytes_ + quota_ / kAgingShare) Age(used);
    aged_at_bytes_ = std::min(aged_at_bytes_, used + quota_ / kAgingShare);
    if (now != followed_) FollowBlocks(now);
  }
  if (!tracks && now->blocks().empty()) return;
  const bool has_space = !tracks || used < replica::PercentOf(quota_, replica::kNearlyFullPercent);
  record_.Update([&](replica::SpaceRecord::State& state) {
    // The growth has to follow each change of the blocks before it can justify another.
    if (record_.Get() != now || EndBlocks(used, has_space, state)) return;
    if (tracks && used >= replica::PercentOf(quota_, replica::kBlockGrowthPercent))
      AddBlock(used, state);
  });
}

// A kind is judged by what it adds after the newest block, and after the end of its own.
void GrowthMonitor::FollowBlocks(const std::shared_ptr<const replica::SpaceRecord::State>& state) {
  const std::shared_ptr<const replica::SpaceRecord::State> before = std::exchange(followed_, state);
  const auto newest = [](const replica::SpaceRecord::State& each) {
    return each.blocks().empty() ? 0 : each.blocks().rbegin()->revision();
  };
  const KubernetesRoots* const known = roots_.get();
  std::erase_if(growth_, [&](const auto& row) {
    const std::optional<KindKey> key = known->Parse(row.first);
    return !key || (!FindBlock(*state, *key) &&
                    (newest(*state) > newest(*before) || FindBlock(*before, *key)));
  });
}

bool GrowthMonitor::EndBlocks(int64_t used, bool has_space,
                              replica::SpaceRecord::State& state) const {
  const std::shared_ptr<const KubernetesRoots> known = roots();
  const auto ends = [&](const replica::SpaceRecord::State::Block& block) {
    if (has_space || used < std::min(block.store_bytes() - block.growth_bytes() / 2,
                                     replica::PercentOf(quota_, replica::kBlockGrowthPercent)))
      return true;
    // Release 1.3.0 took a whole cluster below /registry/ for one kind.
    const std::optional<KindKey> key = known->Parse(block.prefix());
    return !key || key->is_essential();
  };
  auto& blocks = *state.mutable_blocks();
  const int before = blocks.size();
  for (auto block = blocks.begin(); block != blocks.end();) {
    const bool has_ended = ends(*block);
    if (has_ended) base::LogInfo("the block has ended: {} may grow again", block->name());
    block = has_ended ? blocks.erase(block) : block + 1;
  }
  return blocks.size() < before;
}

void GrowthMonitor::AddBlock(int64_t used, replica::SpaceRecord::State& state) const {
  const int64_t last = state.blocks().empty() ? 0 : state.blocks().rbegin()->store_bytes();
  if (used < last + (quota_ - last) / kNextBlockShare || state.blocks_size() >= kMaxBlocks) return;
  const base::MutexLock lock(mutex_);
  auto [key, bytes] =
      Fastest([&](const KindKey& each) { return !each.is_essential() && !FindBlock(state, each); });
  if (bytes <= std::max((quota_ - used) / kBlockedGrowthShare, quota_ / kNoiseShare)) return;
  // A controller that moves from namespace to namespace would take a share of the rest in each.
  const auto is_of_kind = [kind = key.kind](const auto& each) {
    return each.prefix().starts_with(kind);
  };
  if (std::ranges::count_if(state.blocks(), is_of_kind) >= kMaxNamespacesOfKind)
    key.name_space = key.kind;
  auto& block = *state.add_blocks();
  block.set_prefix(std::string(key.name_space));
  block.set_name(key.Text());
  block.set_revision(store_.view()->revision());
  block.set_store_bytes(used);
  block.set_growth_bytes(bytes);
  base::LogWarning("the store is nearly full: {} may no longer grow", block.name());
}

// The kind that has grown most: in the one namespace that has at least half of that, or in all.
GrowthMonitor::Growth GrowthMonitor::Fastest(absl::FunctionRef<bool(const KindKey&)> counts) const {
  std::map<std::string_view, std::pair<Growth, Growth>> kinds;  // in all namespaces, and in one
  for (const auto& [prefix, bytes] : growth_) {
    const std::optional<KindKey> key = roots_->Parse(prefix);
    if (!key || !counts(*key)) continue;
    auto& [all, one] = kinds[key->kind];
    all = {{key->root, key->kind, key->kind}, all.second + bytes};
    if (bytes > one.second) one = {*key, bytes};
  }
  std::pair<Growth, Growth> most;
  for (const auto& [kind, each] : kinds) most = each.first.second > most.first.second ? each : most;
  return 2 * most.second.second >= most.first.second ? most.second : most.first;
}

replica::SpaceReport GrowthMonitor::Report() const {
  replica::SpaceReport report;
  const std::shared_ptr<const replica::SpaceRecord::State> state = record_.Get();
  if (has_roots()) report.key_roots = roots()->prefixes;
  for (const auto& block : state->blocks()) report.blocked.push_back(block.name());
  if (!is_tracking_ ||
      store_.size_bytes() < replica::PercentOf(quota_, replica::kNameGrowthPercent))
    return report;
  const base::MutexLock lock(mutex_);
  const auto [key, bytes] = Fastest([](const KindKey&) { return true; });
  if (bytes > quota_ / kNoiseShare) report.fastest_growing = key.Text();
  return report;
}

}  // namespace pintle::server::etcd
