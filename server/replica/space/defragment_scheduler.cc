#include "server/replica/space/defragment_scheduler.h"

#include <utility>

#include "base/status_macros.h"

namespace pintle::server::replica {
namespace {

// Time for the log thread to remove segments before an urgent pass reports its end.
constexpr int kTrimTicks = 2;

}  // namespace

void DefragmentScheduler::Request(Defragmenter::Done done) {
  deps_.defragmenter.Request(deps_.store.view()->compact_revision(), std::move(done));
  ScheduleAdmission();
}

void DefragmentScheduler::Tick() {
  kLoopThread.Check();
  if (finish_in_ticks_ > 0 && --finish_in_ticks_ == 0) ScheduleFinish();
  if (deps_.defragmenter.wants_step()) deps_.store_mailbox.Wake();
  ScheduleAdmission();
}

void DefragmentScheduler::ScheduleAdmission() {
  if (!deps_.defragmenter.waits_for_compaction() || !admission_.Claim()) return;
  deps_.apply_mailbox.Post([this] {
    admission_.Release();
    if (!deps_.repair.usable()) return;
    const kv::Store& store = deps_.store;
    deps_.defragmenter.Admit(store.compacted() ? INT64_MAX : store.finished_compaction());
    deps_.store_mailbox.Wake();
  });
}

absl::StatusOr<bool> DefragmentScheduler::Step(storage::WriteBehind& store, bool idle) {
  kStoreThread.Check();
  PINTLE_ASSIGN_OR_RETURN(const Defragmenter::Progress progress,
                          deps_.defragmenter.Step(store, idle));
  if (progress != Defragmenter::Progress::kDone) return progress == Defragmenter::Progress::kMore;
  if (absl::IsDataLoss(deps_.defragmenter.result()))
    deps_.repair.ReportCorruption(deps_.defragmenter.result());
  if (deps_.defragmenter.urgent()) {
    int none = 0;  // a series of passes must not put the response off
    finish_in_ticks_.compare_exchange_strong(none, kTrimTicks);
  } else {
    ScheduleFinish();
  }
  return false;
}

// Measures before the response, so that the client's next request sees the new sizes.
void DefragmentScheduler::ScheduleFinish() {
  if (!finish_.Claim()) return;
  deps_.snapshot_mailbox.Post([this] {
    finish_.Release();
    deps_.index_keeper.RemoveIfStale(deps_.data_dir.store_folder(),
                                     deps_.store.view()->compact_revision());
    deps_.disk_space.Measure(/*with_store_files=*/true);
    deps_.defragmenter.Finish();
  });
}

}  // namespace pintle::server::replica
