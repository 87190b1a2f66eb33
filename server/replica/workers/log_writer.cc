#include "server/replica/workers/log_writer.h"

#include <iterator>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/replica/core/thread_role.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

// One write of the log takes about this much at most.
constexpr size_t kWriteBytes = size_t{32} << 20;

size_t CostOf(const PersistJob& job) {
  size_t bytes = 0;
  for (const auto& entry : job.entries) bytes += entry.cost_bytes();
  return bytes;
}

void AppendToWrite(PersistJob& write, PersistJob&& job) {
  write.number = job.number;
  if (job.hard_state) write.hard_state = job.hard_state;
  write.entries.insert(write.entries.end(), std::make_move_iterator(job.entries.begin()),
                       std::make_move_iterator(job.entries.end()));
}

}  // namespace

void LogWriter::TakeNextWrite() {
  write_ = std::move(jobs_.front());
  jobs_.pop_front();
  size_t bytes = CostOf(*write_);
  while (!jobs_.empty() && bytes < kWriteBytes && !jobs_.front().log_base) {
    bytes += CostOf(jobs_.front());
    AppendToWrite(*write_, std::move(jobs_.front()));
    jobs_.pop_front();
  }
}

void LogWriter::NoteRoom(bool room) {
  if (waits_for_room() == !room) return;
  mailbox_.set_waits_for_room(!room);
  if (room) {
    base::LogInfo("disk space is available again; resuming WAL writes");
  } else {
    base::LogError("no space left for the WAL; writes are not acknowledged until space is freed");
  }
}

absl::Status LogWriter::Write() {
  if (write_->log_base && write_->log_base->reset) {
    const raft::LogBase& base = *write_->log_base;
    PINTLE_RETURN_IF_ERROR(
        wal_.ResetTo(base.id, raft::EncodeConfChange(base.conf_state, {}), write_->hard_state));
    base::FaultPoint("log.after_reset");
  }
  return wal_.Append(write_->hard_state, write_->entries, /*sync=*/true);
}

// What cannot be dropped for want of room is dropped later.
absl::Status LogWriter::DropOld() {
  const raft::Index first_kept = mailbox_.first_kept();
  if (first_kept > wal_.last().index) return absl::OkStatus();
  const absl::Status dropped = wal_.TruncateBefore(first_kept);
  return absl::IsResourceExhausted(dropped) ? absl::OkStatus() : dropped;
}

bool LogWriter::Step() {
  const ThreadRole::Scope role(kLogThread);
  queue().TakeAll(taken_);
  for (PersistJob& job : taken_) {
    if (job.number != raft::ReadyNumber{}) {
      jobs_.push_back(std::move(job));
    } else if (!storage::DieUnlessOk(DropOld(), "removing old WAL segments")) {
      return true;
    }
  }
  if (!write_ && jobs_.empty()) return false;
  while (write_ || !jobs_.empty()) {
    if (!write_) TakeNextWrite();
    base::FaultPoint("log.before_write");
    const absl::Time begun = clock_.Now();
    busy_.Begin(begun);
    const absl::Status written = Write();
    busy_.End(begun, clock_.Now());
    NoteRoom(!absl::IsResourceExhausted(written));
    if (waits_for_room()) return true;
    if (!storage::DieUnlessOk(written, "writing the WAL")) return true;
    base::FaultPoint("log.after_sync");
    if (observer_) observer_(*write_);
    loop_mailbox_.Persisted(write_->number);
    write_.reset();
    if (!storage::DieUnlessOk(DropOld(), "removing old WAL segments")) return true;
  }
  return true;
}

}  // namespace pintle::server::replica
