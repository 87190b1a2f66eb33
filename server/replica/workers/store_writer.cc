#include "server/replica/workers/store_writer.h"

#include <utility>

#include "absl/status/statusor.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kMuchBytes = size_t{1} << 20;

}  // namespace

void StoreWriter::Use(std::shared_ptr<storage::WriteBehind> store) {
  const std::lock_guard lock(mutex_);
  std::swap(store_, store);
  deps_.store_mailbox.set_waits_for_room(false);
  deps_.store_mailbox.MarkDirty();  // batches, or garbage from an earlier run
}

void StoreWriter::Waits(size_t bytes) {
  deps_.store_mailbox.MarkDirty();
  if (bytes >= kMuchBytes) deps_.store_mailbox.WakeIfDirty();
}

// Maintenance gets a turn after every batch, or a steady load would starve it.
absl::StatusOr<bool> StoreWriter::WriteAndMaintain() {
  const absl::Time begun = deps_.clock.Now();
  const absl::StatusOr<bool> written = store_->WriteNext();
  if (!written.ok() && !absl::IsResourceExhausted(written.status())) return written;
  const bool busy = written.value_or(false);
  if (busy) deps_.counters.store_writes.Observe(deps_.clock.Now() - begun);
  if (!busy && deps_.store_mailbox.TakeFlushRequest() && written.ok())
    PINTLE_RETURN_IF_ERROR(store_->Flush());
  PINTLE_ASSIGN_OR_RETURN(const bool more, deps_.defragment.Step(*store_, /*idle=*/!busy));
  if (more && !busy) deps_.store_mailbox.Wake();
  return busy;
}

void StoreWriter::NoteRoom(bool room) {
  if (waits_for_room() == !room) return;
  deps_.store_mailbox.set_waits_for_room(!room);
  if (room) {
    base::LogInfo("disk space is available again; resuming store writes");
  } else {
    base::LogError("no space left for the store; it will be written once space is freed");
    base::FaultPoint("store.no_room");
  }
}

// False: nothing waits, or nothing can be written now.
bool StoreWriter::WriteNext() {
  for (const StoreMailbox::WakeUp& wake_up : queue().TakeAll()) {
    if (!wake_up.write) continue;
    deps_.store_mailbox.BeginWrite();
    wake_up.write();
    deps_.store_mailbox.EndWrite();
  }
  absl::StatusOr<bool> written = false;
  std::weak_ptr<storage::WriteBehind> of;
  {
    const std::lock_guard lock(mutex_);
    if (store_ == nullptr) return false;
    of = store_;
    deps_.store_mailbox.BeginWrite();
    written = WriteAndMaintain();
    deps_.store_mailbox.EndWrite();
    NoteRoom(!store_->out_of_space());
  }
  if (!written.ok() && !absl::IsResourceExhausted(written.status()))
    deps_.apply_worker.WriteFailed(std::move(of), written.status());
  return written.ok() && *written;
}

void StoreWriter::Step() {
  const ThreadRole::Scope role(kStoreThread);
  while (WriteNext()) deps_.apply_worker.GoOn();
  if (!waits_for_room()) deps_.apply_worker.GoOn();  // a flush also writes what waits
}

}  // namespace pintle::server::replica
