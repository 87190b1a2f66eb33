#include "server/replica/timelines/timeline_status_file.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/log.h"
#include "server/replica/timelines/timeline_status_codec.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kQuietAfter = absl::Milliseconds(500);
constexpr absl::Duration kBusySaveInterval = absl::Seconds(10);
// Under a light load every commit is the last for a while, and would cost two more syncs. So each
// save moves `saved_at_` on by an interval, and saves wait while it is this far ahead of the clock.
constexpr absl::Duration kMaxSavesAhead = absl::Seconds(80);

}  // namespace

TimelineStatusFile::TimelineStatusFile(storage::FileSystem& files, const std::string& data_dir,
                                       const Clock& clock, StoreMailbox& mailbox)
    : files_(files),
      path_(data_dir + storage::kTimelineStatusPath),
      restored_latest_(files.Exists(data_dir + storage::kRestoredLatestPath)),
      clock_(clock),
      mailbox_(mailbox) {}

TimelineStatus TimelineStatusFile::Load() {
  const std::string text = files_.Exists(path_) ? files_.ReadWhole(path_).value_or("") : "";
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  TimelineStatus status;
  int64_t written_ms = 0;
  if (!storage::IsIntact(text) || lines.size() < 3 || !ParseTimelineStatusLine(lines[0], status) ||
      !absl::SimpleAtoi(lines[2], &written_ms))
    return {};
  absl::Duration since = -absl::InfiniteDuration();
  if (!lines[1].empty() && lines[1] == clock_.BootId()) {
    since = clock_.Now() - absl::FromUnixMillis(written_ms);
    status.age += std::max(since, absl::ZeroDuration());
  } else if (lines.size() > 3 && absl::SimpleAtoi(lines[3], &written_ms)) {
    since = clock_.WallTime() - absl::FromUnixMillis(written_ms);
  }
  if (since < absl::ZeroDuration()) status.data_age.reset();
  if (status.data_age) *status.data_age += since;
  first_token_ = status.token;
  return saved_ = status;
}

void TimelineStatusFile::AddBeginning(uint64_t token, TimelineStatus& status) const {
  status.token = first_token_ != 0 ? first_token_ : token;
  status.restored_latest = restored_latest_ && status.timeline.kind == Timeline::Kind::kRestored;
}

bool TimelineStatusFile::IsDue(const TimelineStatus& status) const {
  const absl::Time now = clock_.Now();
  if (has_failed_) return now - saved_at_ >= kBusySaveInterval;
  if (status.token != saved_.token || status.timeline.id != saved_.timeline.id ||
      status.apart != saved_.apart || committed_.term != saved_.epochs.last().term)
    return true;
  // The WAL records a commit only with the next entry, and so never the last one. Without this
  // file, a member that restarts would let a rolled-back majority replace that entry.
  return committed_ != saved_.epochs.last() &&
         saved_at_ + kBusySaveInterval <= now + kMaxSavesAhead &&
         (now - committed_at_ >= kQuietAfter || now - saved_at_ >= kBusySaveInterval);
}

void TimelineStatusFile::Update(const TimelineStatus& status) {
  const absl::Time now = clock_.Now();
  const raft::EntryId committed = status.epochs.last();
  if (std::exchange(committed_, committed) != committed) committed_at_ = now;
  if (is_writing_ || !IsDue(status)) return;
  is_writing_ = true;
  saved_ = status;
  saved_at_ = std::clamp(saved_at_ + kBusySaveInterval, now, now + kMaxSavesAhead);
  mailbox_.Post([this, line = TimelineStatusLine(status), now, wall_time = clock_.WallTime()] {
    PINTLE_CHECK(is_writing_, "one write is under way at a time");
    const std::string text =
        absl::StrCat(line, "\n", clock_.BootId(), "\n", absl::ToUnixMillis(now), "\n",
                     absl::ToUnixMillis(wall_time), "\n");
    const absl::Status written = storage::WriteDurably(files_, path_, storage::WithChecksum(text));
    if (!has_failed_.exchange(!written.ok()) && !written.ok())
      base::LogWarning("cannot write {}: {}", path_, written.ToString());
    is_writing_ = false;
  });
}

}  // namespace pintle::server::replica
