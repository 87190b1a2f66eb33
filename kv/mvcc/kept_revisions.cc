#include "kv/kept_revisions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "kv/mvcc/store_view.h"

namespace pintle::kv {

struct FrozenRevisions {
  explicit FrozenRevisions(const Backend& live) : backend(live.NewSnapshot()) {}

  SharedState::Frozen backend;                        // serves one thread at a time
  std::map<int64_t, std::vector<Revision>> previous;  // by an event's main and sub revision
};

namespace {

const StoreView& AsStoreView(const ReadView& view) { return dynamic_cast<const StoreView&>(view); }

std::optional<SharedState::Kept> FindKept(const SharedState& shared, int64_t revision) {
  return shared.kept.With([revision](const auto& all) {
    const auto found = all.find(revision);
    return found == all.end() ? std::nullopt : std::optional(found->second);
  });
}

// One walk for all revisions, over the keys that have changed since the oldest.
void FillPrevious(const KeyTree::Root& keys, std::map<int64_t, std::vector<Revision>>& previous) {
  const int64_t oldest = previous.begin()->first;
  KeyBounds bounds{};
  bounds.changed_since = oldest;
  KeyTree::Walk<Visiting::kChanged>(keys, bounds, [&](const KeyEntry& entry) {
    const std::span<const OldVersion> old = entry.past().items();
    for (size_t i = entry.OldUpTo(oldest - 1); i <= old.size(); ++i) {
      const OldVersion version = i < old.size() ? old[i] : entry.AsOld();
      const auto list = previous.find(version.main);
      if (list == previous.end()) continue;
      const size_t sub = version.sub;
      if (sub >= list->second.size()) list->second.resize(sub + 1);
      list->second[sub] = PreviousOf(&entry, version.main, /*compact_revision=*/-1);
    }
    return true;
  });
}

}  // namespace

std::shared_ptr<void> KeptRevisions::Keep(const ReadView& view, int64_t revision) {
  SharedState& shared = *AsStoreView(view).shared_;
  return shared.kept.With([&](auto& all) -> std::shared_ptr<void> {
    // A compaction raises compact_revision before Freeze takes this lock.
    if (revision <= shared.compact_revision && !all.contains(revision)) return nullptr;
    return all[revision].holders;
  });
}

absl::StatusOr<ReadView::History> KeptRevisions::ScanEvents(const ReadView& view,
                                                            const ChangeFilter& filter,
                                                            const EventScan& scan) {
  const StoreView& store = AsStoreView(view);
  const SharedState& shared = *store.shared_;
  auto kept = FindKept(shared, scan.from.main);
  if (kept && kept->frozen == nullptr && view.unknown_through() == 0) {
    auto history = store.ScanRecords(*shared.backend, filter, scan, /*compacted=*/-1);
    shared.Note(history.status());
    kept = FindKept(shared, scan.from.main);
    if (kept && kept->frozen == nullptr) return history;  // so nothing was removed meanwhile
  }
  if (!kept || kept->frozen == nullptr) return view.ScanEvents(filter, scan);
  auto history = kept->frozen->backend.With([&](const auto& backend) {
    return store.ScanRecords(*backend, filter, scan, /*compacted=*/INT64_MAX);
  });
  if (!history.ok()) return history;
  const std::vector<Revision>& previous = kept->frozen->previous.at(scan.from.main);
  for (Event& event : history->events) {
    const auto sub = static_cast<size_t>(event.revision.sub);
    if (sub < previous.size()) event.previous = previous[sub];
  }
  return history;
}

EncodedKeyValue KeptRevisions::PreviousRecord(const ReadView& view, const Event& event) {
  if (EncodedKeyValue pair = view.Record(event.previous)) return pair;
  SharedState& shared = *AsStoreView(view).shared_;
  const auto kept = FindKept(shared, event.revision.main);
  if (!kept || kept->frozen == nullptr) return nullptr;
  return kept->frozen->backend.With([&](const auto& backend) {
    return StoredRecords(*backend, shared.cache).Get(event.previous).value_or(nullptr);
  });
}

void KeptRevisions::Expire(const ReadView& view, int64_t now_seconds) {
  std::map<int64_t, SharedState::Kept> expired;  // freed outside the lock
  AsStoreView(view).shared_->kept.With([&](auto& all) {
    for (auto next = all.begin(); next != all.end();) {
      const auto each = next++;
      SharedState::Kept& kept = each->second;
      if (kept.frozen != nullptr)
        kept.deadline_seconds = std::min(kept.deadline_seconds, now_seconds + kMaxSeconds);
      if (!kept.is_held() || now_seconds >= kept.deadline_seconds)
        expired.insert(all.extract(each));
    }
  });
}

void KeptRevisions::Freeze(SharedState& shared, int64_t target) {
  std::map<int64_t, std::vector<Revision>> due;
  shared.kept.With([&](auto& all) {
    std::erase_if(all, [](const auto& each) { return !each.second.is_held(); });
    for (const auto& [revision, kept] : all) {
      if (revision <= target && kept.frozen == nullptr) due.try_emplace(revision);
    }
  });
  if (due.empty()) return;
  const auto view = shared.views.With([](const SharedState::Views& views) { return views.newest; });
  FillPrevious(view->content_.keys, due);
  const auto frozen = std::make_shared<FrozenRevisions>(*shared.backend);
  frozen->previous = std::move(due);
  shared.kept.With([&](auto& all) {
    for (auto& [revision, kept] : all) {
      if (frozen->previous.contains(revision)) kept.frozen = frozen;
    }
  });
}

}  // namespace pintle::kv
