#include "server/replica/timelines/standing_file.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/log.h"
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

StandingFile::StandingFile(storage::FileSystem& files, const std::string& data_dir,
                           const Clock& clock, StoreMailbox& mailbox)
    : files_(files),
      path_(data_dir + storage::kStandingPath),
      restored_latest_(files.Exists(data_dir + storage::kRestoredLatestPath)),
      clock_(clock),
      mailbox_(mailbox) {}

Standing StandingFile::Load() {
  const std::string text = files_.Exists(path_) ? files_.ReadWhole(path_).value_or("") : "";
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  Standing standing;
  int64_t written_ms = 0;
  if (!storage::IsIntact(text) || lines.size() < 3 || !ParseStandingLine(lines[0], standing) ||
      !absl::SimpleAtoi(lines[2], &written_ms))
    return {};
  absl::Duration since = -absl::InfiniteDuration();
  if (!lines[1].empty() && lines[1] == clock_.BootId()) {
    since = clock_.Now() - absl::FromUnixMillis(written_ms);
    standing.age += std::max(since, absl::ZeroDuration());
  } else if (lines.size() > 3 && absl::SimpleAtoi(lines[3], &written_ms)) {
    since = clock_.WallTime() - absl::FromUnixMillis(written_ms);
  }
  if (since < absl::ZeroDuration()) standing.data_age.reset();
  if (standing.data_age) *standing.data_age += since;
  first_token_ = standing.token;
  return saved_ = standing;
}

void StandingFile::AddBeginning(uint64_t token, Standing& standing) const {
  standing.token = first_token_ != 0 ? first_token_ : token;
  standing.restored_latest =
      restored_latest_ && standing.timeline.kind == Timeline::Kind::kRestored;
}

bool StandingFile::IsDue(const Standing& standing) const {
  const absl::Time now = clock_.Now();
  if (has_failed_) return now - saved_at_ >= kBusySaveInterval;
  if (standing.token != saved_.token || standing.timeline.id != saved_.timeline.id ||
      standing.apart != saved_.apart || committed_.term != saved_.committed().term ||
      standing.history.marks != saved_.history.marks)
    return true;
  // The WAL records a commit only with the next entry, and so never the last one.
  return committed_ != saved_.committed() &&
         saved_at_ + kBusySaveInterval <= now + kMaxSavesAhead &&
         (now - committed_at_ >= kQuietAfter || now - saved_at_ >= kBusySaveInterval);
}

void StandingFile::Update(const Standing& standing) {
  const absl::Time now = clock_.Now();
  const raft::EntryId committed = standing.committed();
  if (std::exchange(committed_, committed) != committed) committed_at_ = now;
  if (is_writing_ || !IsDue(standing)) return;
  is_writing_ = true;
  saved_ = standing;
  saved_at_ = std::clamp(saved_at_ + kBusySaveInterval, now, now + kMaxSavesAhead);
  mailbox_.Post([this, line = StandingLine(standing), now, wall_time = clock_.WallTime()] {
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
