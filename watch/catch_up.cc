#include "watch/catch_up.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/kept_revisions.h"
#include "kv/record/gap.h"

namespace pintle::watch {
namespace {

// Events of the window looked at in one piece: bounds how long the window is held.
constexpr size_t kWindowPiece = 1024;
// Events read by their revisions in a piece: each may wait for the disk.
constexpr size_t kListedPiece = 256;
// Reading one event by its revision costs about as much as scanning a block.
constexpr size_t kBlockBytes = 4096;
// For fewer changes a scan is not worth starting.
constexpr size_t kMinScanned = 32;
// Changes in one list, at 16 bytes each. Lists get shorter when many subscriptions are behind.
constexpr int64_t kMinListed = 128;
constexpr int64_t kMaxListed = 4096;
constexpr int64_t kListedByAll = int64_t{2} << 20;

}  // namespace

absl::StatusOr<Missed> ScanHistory(HubCore& core, const kv::ChangeFilter& filter,
                                   const kv::EventScan& scan, bool kept) {
  auto recent = core.window.With([&](const EventWindow& window) -> std::optional<Missed> {
    if (scan.from.main < window.first_revision()) return std::nullopt;
    return window.Scan(filter, scan, kWindowPiece);
  });
  if (recent.has_value()) return *std::move(recent);
  // The view is taken after the look at the window: what has left that is readable in it.
  const auto view = core.views();
  PINTLE_ASSIGN_OR_RETURN(auto history, kept ? kv::KeptRevisions::ScanEvents(*view, filter, scan)
                                             : view->ScanEvents(filter, scan));
  Missed missed{.events = {},
                .next = history.next,
                .skipped_bytes = history.skipped_bytes,
                .cut = history.cut};
  missed.events.reserve(history.events.size());
  for (kv::Event& event : history.events)
    missed.events.push_back(std::make_shared<const kv::Event>(std::move(event)));
  return missed;
}

absl::StatusOr<Missed> CatchUp::Read(int64_t from, size_t max_bytes) {
  const auto view = core_.views();
  if (listed_.next > view->revision() + 1) listed_ = {};  // the store has been set back
  if (dense_ || !CanUseIndex(*view, from)) return Scan(from, max_bytes);
  if (from >= listed_.next) List(*view, from);
  if (dense_) return Scan(from, max_bytes);
  auto missed = ReadListed(*view, from, max_bytes);
  // After a compaction the window may still have the events, and a scan reads up to any damage.
  const bool scans = kv::IsCompacted(missed.status()) || kv::IsUnreadable(missed.status());
  return scans ? Scan(from, max_bytes) : std::move(missed);
}

// The window is ahead of the view, so only a scan of its end lets a subscription go live while
// writes continue.
bool CatchUp::CanUseIndex(const kv::ReadView& view, int64_t from) const {
  if (from <= view.compact_revision() || from > view.revision()) return false;
  return core_.window.With([from](const EventWindow& window) {
    return from < window.first_revision() || window.CountFrom(from) > kWindowPiece;
  });
}

void CatchUp::List(const kv::ReadView& view, int64_t from) {
  const int64_t behind = std::max<int64_t>(1, core_.behind.load(std::memory_order_relaxed));
  const int64_t limit = std::clamp(kListedByAll / behind, kMinListed, kMaxListed);
  listed_ = view.Changes(filter_, from, static_cast<size_t>(limit));
  // Revisions do not tell how far apart records are: one piece of a scan finds that out.
  dense_ = listed_.revisions.size() >= kMinScanned || listed_.next == from;
}

absl::StatusOr<Missed> CatchUp::ReadListed(const kv::ReadView& view, int64_t from,
                                           size_t max_bytes) const {
  Missed missed{.events = {}, .next = listed_.next};
  size_t bytes = 0;
  size_t revision_bytes = 0;
  std::vector<EventRef> read;
  size_t used = 0;  // of `read`
  auto each = std::ranges::lower_bound(listed_.revisions, from, {}, &kv::Revision::main);
  for (; each != listed_.revisions.end(); ++each) {
    const bool full = bytes > max_bytes || missed.events.size() >= kListedPiece;
    const bool is_first =
        missed.events.empty() || each->main != missed.events.back()->revision.main;
    if (is_first) revision_bytes = 0;
    missed.cut = revision_bytes > max_revision_bytes_;
    if (missed.cut || (full && is_first)) {
      missed.next = each->main;
      break;
    }
    if (used == read.size()) {
      // As many as are certain to be needed, so that large values are read one at a time.
      const size_t room =
          std::min(max_bytes - std::min(bytes, max_bytes), max_revision_bytes_ - revision_bytes);
      const size_t count = std::min({room / (listed_.max_record_bytes + kv::kEventOverheadBytes),
                                     kListedPiece - std::min(missed.events.size(), kListedPiece),
                                     static_cast<size_t>(listed_.revisions.end() - each)});
      PINTLE_ASSIGN_OR_RETURN(read, EventsAt(view, {each, std::max<size_t>(count, 1)}));
      used = 0;
    }
    EventRef event = std::move(read[used++]);
    // The store may have been replaced since the list was made: never return a foreign key.
    if (!filter_.Matches(*event)) return absl::DataLossError("the history has changed");
    bytes += MemoryOf(*event);
    revision_bytes += MemoryOf(*event);
    missed.events.push_back(std::move(event));
  }
  return missed;
}

absl::StatusOr<std::vector<EventRef>> CatchUp::EventsAt(
    const kv::ReadView& view, std::span<const kv::Revision> revisions) const {
  std::vector<EventRef> events(revisions.size());
  std::vector<kv::Revision> missing;
  core_.window.With([&](const EventWindow& window) {
    for (size_t i = 0; i < revisions.size(); ++i) {
      if (revisions[i].main >= window.first_revision()) events[i] = window.Find(revisions[i]);
      if (events[i] == nullptr) missing.push_back(revisions[i]);
    }
  });
  PINTLE_ASSIGN_OR_RETURN(std::vector<kv::Event> stored, view.EventsAt(filter_, missing));
  auto next = stored.begin();
  for (EventRef& event : events) {
    if (event == nullptr) event = std::make_shared<const kv::Event>(std::move(*next++));
  }
  return events;
}

absl::StatusOr<Missed> CatchUp::Scan(int64_t from, size_t max_bytes) {
  PINTLE_ASSIGN_OR_RETURN(Missed missed,
                          ScanHistory(core_, filter_, {{from, 0}, max_bytes, max_revision_bytes_}));
  dense_ = missed.skipped_bytes < missed.events.size() * kBlockBytes;
  return missed;
}

}  // namespace pintle::watch
