// Member, the part about the store's files: which of them count, who writes them, when they may go.

#include <memory>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/replica/member.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

absl::StatusOr<storage::WriteBehind::Opened> WithPosition(std::unique_ptr<kv::Backend> backend) {
  const absl::StatusOr<std::string> state = backend->Get(kv::StateKey());
  if (absl::IsNotFound(state.status())) return storage::WriteBehind::Opened{std::move(backend), {}};
  PINTLE_RETURN_IF_ERROR(state.status());
  const std::optional<kv::StoredState> parsed = kv::ParseState(*state);
  if (!parsed) return absl::DataLossError("cannot read the store's applied index");
  return storage::WriteBehind::Opened{std::move(backend), parsed->sequence};
}

}  // namespace

StoreWriter::Doors Member::WriterDoors() {
  return {.clock = doors_.clock,
          .times = counters_->store_writes,
          .failed =
              [this](std::weak_ptr<storage::WriteBehind> of, const absl::Status& why) {
                apply_worker_->queue().Push([this, of = std::move(of), why] {
                  if (of.lock() == queue_of_store_) repair_->WriteFailed(why);
                });
              },
          .written = [this] { apply_worker_->GoOn(); },
          .idle = [this](storage::WriteBehind& store) { return DefragmentStep(store); }};
}

// Store thread. What was flushed is there, and the queue has the rest.
absl::StatusOr<storage::WriteBehind::Opened> Member::OpenAgain(const std::string& folder) {
  const absl::StatusOr<uint64_t> room = doors_.files.FreeBytes(folder);
  const uint64_t reserved = options_.reserve == nullptr ? 0 : options_.reserve->size_bytes();
  const uint64_t needed = options_.room_to_go_on_bytes;
  if (room.ok() && *room < needed - std::min(needed, reserved)) {
    return absl::ResourceExhaustedError("still not enough disk space");
  }
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<kv::Backend> backend, options_.open_backend(folder));
  return WithPosition(std::move(backend));
}

// After any failure but want of room nobody knows which store a start would open: neither may be
// removed.
absl::Status Member::UseNewStore() {
  absl::Status used = data_dir_->UseNewStore();
  if (!absl::IsResourceExhausted(used)) storage::DieUnlessOk(used, "switching to the new store");
  return used;
}

// The backend behind its queue, and a mark that is set once it is closed: its files may go then.
absl::Status Member::UseBackend(std::unique_ptr<kv::Backend> backend, const std::string& folder) {
  PINTLE_ASSIGN_OR_RETURN(storage::WriteBehind::Opened opened, WithPosition(std::move(backend)));
  auto closed = std::make_shared<std::atomic<bool>>(false);
  auto made = std::make_unique<storage::WriteBehind>(
      std::move(opened),
      storage::WriteBehind::Doors{.reopen = [this, folder] { return OpenAgain(folder); },
                                  .waits = [this](size_t bytes) { store_writer_->Waits(bytes); }});
  const std::shared_ptr<storage::WriteBehind> shared(
      made.release(), [closed](const storage::WriteBehind* gone) {
        delete gone;  // NOLINT(cppcoreguidelines-owning-memory)
        *closed = true;
      });
  const kv::ByteSource index = IndexKeeper::FileIn(doors_.files, folder);
  if (store_ == nullptr) {
    kv::StoreOptions options = options_.store;
    // Not before there is a member: what Open finds it returns.
    options.on_damage = [this](const absl::Status& why) {
      if (repair_ != nullptr) repair_->Unsound(why);
    };
    PINTLE_ASSIGN_OR_RETURN(store_, kv::Store::Open(shared, options, index));
  } else {
    PINTLE_RETURN_IF_ERROR(store_->Reload(shared, index));
  }
  store_writer_->Use(shared);
  queue_of_store_ = shared;
  const std::lock_guard lock(stores_mutex_);
  if (store_closed_ != nullptr) old_stores_closed_.push_back(std::move(store_closed_));
  store_closed_ = std::move(closed);
  return absl::OkStatus();
}

// The view and the folder are of one store: only between two batches is that certain.
void Member::KeepIndex() {
  if (!index_keeper_.Due(doors_.clock.Now()) || index_queued_.exchange(true)) return;
  apply_worker_->queue().Push([this] {
    IndexKeeper::Moment moment{.now = doors_.clock.Now(),
                               .view = store_->view(),
                               .index = store_->IndexFile(),
                               .folder = data_dir_->store_folder(),
                               .flush = [this, store = queue_of_store_] {
                                 absl::Status flushed = store->Flush();
                                 if (absl::IsDataLoss(flushed)) repair_->Unsound(flushed);
                                 return flushed;
                               }};
    snapshot_worker_->queue().Push([this, moment = std::move(moment)] {
      index_queued_ = false;
      index_keeper_.Step(moment);
    });
  });
}

bool Member::RemoveOldStores() {
  {
    const std::lock_guard lock(stores_mutex_);
    for (const auto& closed : old_stores_closed_) {
      if (!*closed) return false;
    }
    old_stores_closed_.clear();
  }
  if (const absl::Status removed = data_dir_->RemoveOldStores(); !removed.ok())
    base::LogWarning("failed to remove the old store: {}", removed.ToString());
  return true;
}

}  // namespace pintle::server::replica
