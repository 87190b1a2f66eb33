#include "tests/lib/checker/watch_history.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace pintle::history {
namespace {

bool PassesFilter(const WatchFilter& filter, const WatchEvent& event) {
  if (!(event.version == 0 ? filter.deletes : filter.puts)) return false;
  if (filter.range_end.empty()) return event.key == filter.key;
  return filter.key <= event.key && event.key < filter.range_end;
}

absl::Status WatchViolation(const char* what, const WatchEvent& event) {
  return absl::InternalError(absl::StrCat(what, ": ", event.key, " at revision ", event.revision));
}

}  // namespace

absl::Status WatchHistory::Learn(std::vector<WatchEvent> events) {
  const int64_t known = revision();
  for (WatchEvent& event : events) {
    if (event.revision <= known || event.revision < revision() || event.revision > revision() + 1)
      return WatchViolation("the reference watch is out of sequence", event);
    WatchEvent& before = newest_[event.key];
    if (event.version == 0 ? before.version == 0 : event.version != before.version + 1)
      return WatchViolation("the reference watch skipped a version", event);
    event.previous = before.version == 0 ? 0 : before.revision;
    before = event;
    changes_.push_back(std::move(event));
  }
  while (!pending_.empty() && pending_.begin()->first <= revision()) {
    PINTLE_RETURN_IF_ERROR(Check(pending_.extract(pending_.begin()).mapped()));
  }
  return absl::OkStatus();
}

absl::Status WatchHistory::Observe(WatchResponse response) {
  const int64_t through = response.through;
  if (through <= revision()) return Check(response);
  pending_.emplace(through, std::move(response));
  return absl::OkStatus();
}

absl::Status WatchHistory::Check(const WatchResponse& response) const {
  auto got = response.events.begin();
  if (got != response.events.end() && got->revision <= response.after)
    return WatchViolation("repeated event", *got);
  if (response.through < response.after) {
    return absl::InternalError(
        absl::StrCat("progress went back: ", response.through, " after ", response.after));
  }
  auto change = std::ranges::upper_bound(changes_, response.after, {}, &WatchEvent::revision);
  for (; change != changes_.end() && change->revision <= response.through; ++change) {
    if (!PassesFilter(response.filter, *change)) continue;
    if (got == response.events.end() || got->revision != change->revision ||
        got->key != change->key) {
      return WatchViolation("missing event", *change);
    }
    if (got->version != change->version || got->value_hash != change->value_hash)
      return WatchViolation("wrong value", *got);
    if (got->previous.has_value() && got->previous != change->previous)
      return WatchViolation("wrong prev_kv", *got);
    ++got;
  }
  return got == response.events.end() ? absl::OkStatus() : WatchViolation("unexpected event", *got);
}

}  // namespace pintle::history
