#include "server/replica/space/defragment_scheduler.h"

#include <utility>

#include "base/status_macros.h"
#include "server/replica/apply/apply_worker.h"
#include "server/replica/integrity/store_repair.h"
#include "server/replica/loop/index_keeper.h"
#include "server/replica/loop/store_writer.h"
#include "server/replica/snapshots/snapshot_worker.h"
#include "server/replica/space/disk_space.h"

namespace pintle::server::replica {
namespace {

// Time for the log thread to remove segments before an urgent pass reports its end.
constexpr int kTrimTicks = 2;

}  // namespace

void DefragmentScheduler::Request(Defragmenter::Done done) {
  deps_.defragmenter.Request(std::move(done));
  ScheduleBeginIfDue();
}

void DefragmentScheduler::Tick() {
  kLoopThread.Check();
  if (finish_in_ticks_ > 0 && --finish_in_ticks_ == 0) ScheduleFinish();
  if (deps_.defragmenter.running()) deps_.store_writer.queue().Push({});
  ScheduleBeginIfDue();
}

void DefragmentScheduler::ScheduleBeginIfDue() {
  if (!deps_.defragmenter.Due(deps_.store.size_bytes()) || !begin_.Claim()) return;
  deps_.apply_worker.Post([this] {
    if (deps_.repair.usable() && deps_.store.compacted()) {
      deps_.defragmenter.Begin();
      deps_.store_writer.queue().Push({});
    }
    begin_.Release();
  });
}

absl::StatusOr<bool> DefragmentScheduler::Step(storage::WriteBehind& store) {
  kStoreThread.Check();
  PINTLE_ASSIGN_OR_RETURN(const Defragmenter::Progress progress, deps_.defragmenter.Step(store));
  if (progress != Defragmenter::Progress::kDone) return progress == Defragmenter::Progress::kMore;
  if (deps_.defragmenter.urgent()) {
    finish_in_ticks_ = kTrimTicks;
  } else {
    ScheduleFinish();
  }
  return false;
}

// Measures before the response, so that the client's next request sees the new sizes.
void DefragmentScheduler::ScheduleFinish() {
  deps_.snapshot_worker.Post([this] {
    deps_.index_keeper.RemoveIfStale(deps_.data_dir.store_folder(),
                                     deps_.store.view()->compact_revision());
    deps_.disk_space.Measure(/*with_store_files=*/true);
    deps_.defragmenter.Finish();
  });
}

}  // namespace pintle::server::replica
