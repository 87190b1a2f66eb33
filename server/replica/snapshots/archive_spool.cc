#include "server/replica/snapshots/archive_spool.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kSpoolSliceBytes = size_t{4} << 20;
// A part is removed as a whole, and has its state and a list of its files in memory while it is
// open.
constexpr uint64_t kFullSpoolPartBytes = uint64_t{32} << 20;
constexpr int kMaxSpoolPartCommits = 256;
constexpr uint64_t kTicksPerTrim = 10;

// A part outlasts a restart, and only its epochs then show that it still has the member's history.
// So a store from before the first epoch stays in memory. A store that lacks its last revision has
// just begun a timeline, and with it a new series.
bool IsWorthSpooling(const HeldStore& held) {
  bool has_last_revision = false;
  held.content
      ->Scan(kv::FirstRecordKey(held.revision), kv::FirstRecordKey(held.revision + 1),
             [&](std::string_view, std::string_view) {
               has_last_revision = true;
               return false;
             })
      .IgnoreError();
  return has_last_revision && held.content->Get(kv::ServerKey(kEpochsMeta)).ok();
}

}  // namespace

ArchiveSpool::ArchiveSpool(Dependencies dependencies) : deps_(std::move(dependencies)) {
  if (!deps_.files.Exists(deps_.directory)) return;
  if (deps_.feed != nullptr && deps_.is_store_usable()) {
    Load();
  } else {
    deps_.files.RemoveFolder(deps_.directory).IgnoreError();  // the next start tries again
  }
}

void ArchiveSpool::Load() {
  for (const std::string& name :
       deps_.files.List(deps_.directory).value_or(std::vector<std::string>())) {
    uint64_t number = 0;
    if (!absl::SimpleAtoi(name, &number)) continue;
    next_number_ = std::max(next_number_, number + 1);
    parts_.push_back({.directory = absl::StrCat(deps_.directory, "/", name)});
    ClosePart();
  }
  has_parts_ = !parts_.empty();
  settled_ = copied_ = parts_.empty() ? 0 : parts_.back().revision;
}

void ArchiveSpool::Schedule() {
  if (task_.Claim()) deps_.snapshot_mailbox.Post([this] { Step(); });
}

void ArchiveSpool::Tick() {
  if (compaction_waits_.exchange(false)) deps_.apply_mailbox.Post([] {});
  if (has_parts_ && (++ticks_ % kTicksPerTrim == 0 || !deps_.is_store_usable())) Schedule();
}

bool ArchiveSpool::AllowsCompaction(int64_t finished, int64_t target) {
  // A compaction that has begun keeps its target, whatever follows it.
  if (deps_.feed == nullptr || target <= finished || allowed_after_ == finished) return true;
  compaction_waits_ = true;  // first, so that a Step that ends now sees it
  const absl::Time now = deps_.clock.Now();
  delayed_since_ = std::min(delayed_since_, now);
  const int64_t settled = settled_;
  if (target > settled && deps_.feed->InMemoryAfter(settled) &&
      now < delayed_since_ + kMaxCompactionDelay)
    return false;
  compaction_waits_ = false;
  delayed_since_ = absl::InfiniteFuture();
  allowed_after_ = finished;
  return true;
}

void ArchiveSpool::Step() {
  task_.Release();
  Trim();
  const absl::Status copied = CopySlice();
  if (!copied.ok()) {
    if (!has_failed_) {
      base::LogWarning("the writes that the archive lacks are kept only in memory: {}",
                       std::string(copied.message()));
    }
    SkipHeld();
  }
  if (copied_ != settled_) has_failed_ = !copied.ok();
  settled_ = copied_;
  has_parts_ = !parts_.empty();
  if (compaction_waits_.exchange(false)) deps_.apply_mailbox.Post([] {});
  if (copying_ || deps_.feed->InMemoryAfter(copied_)) Schedule();
}

void ArchiveSpool::Trim() {
  if (!deps_.is_store_usable()) {
    while (!parts_.empty()) RemoveOldest();
  }
  const int64_t needed = deps_.feed->OldestOnDisk();
  while (!parts_.empty() && parts_.front().revision != 0 && parts_.front().revision < needed)
    RemoveOldest();
  if (writer_ != nullptr && copying_)
    parts_.back().bytes = BytesOfSpoolPart(deps_.files, parts_.back().directory);
  while (!parts_.empty() && Bytes() > AllowedBytes()) {
    base::LogWarning("giving up writes that the archive lacks: they take {} MiB of the disk",
                     Bytes() >> 20);
    if (parts_.size() == 1 && copying_) copied_ = copying_->revision;  // it would not fit again
    RemoveOldest();
  }
}

uint64_t ArchiveSpool::Bytes() const {
  uint64_t bytes = 0;
  for (const Part& part : parts_) bytes += part.bytes;
  return bytes;
}

uint64_t ArchiveSpool::AllowedBytes() const {
  constexpr uint64_t kAmple = 2 * kMaxBytes + kReservedBytes;
  const uint64_t free =
      std::min(deps_.files.FreeBytes(storage::ParentOf(deps_.directory)).value_or(kAmple), kAmple);
  return (std::clamp(free + Bytes(), kReservedBytes, kAmple) - kReservedBytes) / 2;
}

void ArchiveSpool::RemoveOldest() {
  if (parts_.size() == 1) {
    writer_.reset();
    copying_.reset();
  }
  deps_.feed->DropHeldThrough(parts_.front().revision);
  deps_.files.RemoveFolder(parts_.front().directory).IgnoreError();  // the next start finds it
  parts_.pop_front();
}

// The stores that wait share one commit, so that it keeps up with frequent compactions.
absl::Status ArchiveSpool::CopySlice() {
  size_t budget_bytes = kSpoolSliceBytes;
  for (size_t stores = 0; stores < ArchiveFeed::kMaxHeld && budget_bytes > 0; ++stores) {
    if (!copying_) {
      copying_ = deps_.feed->InMemoryAfter(copied_);
      if (!copying_) break;
      if (!deps_.is_store_usable() || !IsWorthSpooling(*copying_)) {
        SkipHeld();
        continue;
      }
      PINTLE_RETURN_IF_ERROR(PreparePart(*copying_));
    }
    PINTLE_ASSIGN_OR_RETURN(const bool is_complete, writer_->Append(*copying_, budget_bytes));
    if (is_complete) copied_ = std::exchange(copying_, std::nullopt)->revision;
  }
  if (writer_ == nullptr || copied_ < parts_.back().first_held || copied_ == parts_.back().revision)
    return absl::OkStatus();
  base::FaultPoint("spool.before_commit");
  PINTLE_ASSIGN_OR_RETURN(HeldStore stored, writer_->Commit());
  ++commits_;
  Publish(std::move(stored));
  return absl::OkStatus();
}

absl::Status ArchiveSpool::PreparePart(const HeldStore& held) {
  if (writer_ != nullptr) {
    if (parts_.back().bytes < kFullSpoolPartBytes && commits_ < kMaxSpoolPartCommits &&
        writer_->IsContinuedBy(held))
      return absl::OkStatus();
    ClosePart();
  }
  if (AllowedBytes() == 0) return absl::ResourceExhaustedError("the disk is nearly full");
  PINTLE_RETURN_IF_ERROR(deps_.files.MakeFolder(deps_.directory));
  PINTLE_RETURN_IF_ERROR(deps_.files.SyncFolder(storage::ParentOf(deps_.directory)));
  // It repeats the last revision that is safe, which the next segment has as its witness.
  const int64_t safe =
      std::max(deps_.feed->released(), parts_.empty() ? 0 : parts_.back().revision);
  const int64_t after = std::max({held.compacted, std::min(safe, held.revision) - 1, int64_t{0}});
  const std::string directory = absl::StrFormat("%s/%016d", deps_.directory, next_number_++);
  auto writer = SpoolPartWriter::Create(deps_.files, directory, after);
  if (!writer.ok()) {
    deps_.files.RemoveFolder(directory).IgnoreError();
    return writer.status();
  }
  writer_ = *std::move(writer);
  commits_ = 0;
  parts_.push_back({.directory = directory, .first_held = held.revision});
  return absl::OkStatus();
}

// What is on disk counts, so a failed commit needs no handling of its own.
void ArchiveSpool::ClosePart() {
  Part& part = parts_.back();
  if (writer_ != nullptr && copied_ >= part.first_held) writer_->Commit().IgnoreError();
  writer_.reset();
  absl::StatusOr<HeldStore> stored = ReadSpoolPart(deps_.files, part.directory);
  if (stored.ok()) return Publish(*std::move(stored));
  if (!absl::IsNotFound(stored.status()))
    base::LogWarning("removing {}: {}", part.directory, std::string(stored.status().message()));
  deps_.files.RemoveFolder(part.directory).IgnoreError();
  parts_.pop_back();
}

void ArchiveSpool::Publish(HeldStore stored) {
  Part& part = parts_.back();
  if (part.first_held == 0) part.first_held = stored.revision;  // of an earlier run
  part.revision = stored.revision;
  part.bytes = stored.content->pinned_bytes();
  deps_.feed->MoveToDisk(part.first_held, std::move(stored));
}

// It stays in memory. A later store must not replace it, and so begins another part.
void ArchiveSpool::SkipHeld() {
  if (writer_ != nullptr) ClosePart();
  if (copying_) copied_ = std::exchange(copying_, std::nullopt)->revision;
}

}  // namespace pintle::server::replica
