#include "kv/mvcc/past_counts.h"

#include <utility>

namespace pintle::kv {
namespace {

int64_t CountByChanges(KeyTree::Root root, KeyBounds bounds, int64_t revision, int64_t& steps) {
  int64_t count = KeyTree::CountLive(root, bounds);
  bounds.changed_since = revision + 1;
  KeyTree::Walk<Visiting::kChanged>(root, bounds, [&](const KeyEntry& entry) {
    count += (entry.LiveAt(revision) ? 1 : 0) - (entry.live() ? 1 : 0);
    return --steps >= 0;
  });
  return count;
}

}  // namespace

int64_t PastCounts::Count(KeyTree::Root root, const KeyRange& range, int64_t revision,
                          int64_t& steps) {
  const KeyBounds bounds = BoundsOf(range);
  if (bounds.empty()) return 0;
  Query query{revision, std::string(bounds.last), std::string(bounds.first)};
  const std::optional<Known> known = Preceding(query);
  int64_t count = 0;
  if (known) {
    const KeyBounds passed{.first = known->key, .last = bounds.first, .unbounded = false};
    count = known->count - CountByChanges(root, passed, revision, steps);
  } else {
    count = CountByChanges(root, bounds, revision, steps);
  }
  if (steps >= 0) Remember(std::move(query), count);
  return count;
}

std::optional<PastCounts::Known> PastCounts::Preceding(const Query& query) const {
  return memory_.With([&](const Memory& memory) -> std::optional<Known> {
    auto found = memory.counts.upper_bound(query);
    if (found == memory.counts.begin()) return std::nullopt;
    --found;
    if (found->first.revision != query.revision || found->first.end != query.end)
      return std::nullopt;
    return Known{found->first.key, found->second};
  });
}

void PastCounts::Remember(Query query, int64_t count) {
  memory_.With([&](Memory& memory) {
    const auto [added, is_new] = memory.counts.emplace(std::move(query), count);
    if (!is_new) return;
    memory.oldest_first.push_back(added);
    memory.bytes += added->first.bytes();
    for (; memory.bytes > kMaxBytes; memory.oldest_first.pop_front()) {
      memory.bytes -= memory.oldest_first.front()->first.bytes();
      memory.counts.erase(memory.oldest_first.front());
    }
  });
}

}  // namespace pintle::kv
