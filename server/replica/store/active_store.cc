#include "server/replica/store/active_store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/replica/integrity/store_repair.h"
#include "server/replica/loop/index_keeper.h"
#include "server/replica/loop/store_writer.h"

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

absl::Status ActiveStore::Open(const std::string& folder) {
  PINTLE_CHECK(!is_open() && writer_ == nullptr, "the store is open already");
  const ThreadRole::Scope role(kApplyThread);
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<kv::Backend> backend, host_.OpenBackend(folder));
  return Replace(std::move(backend), folder);
}

void ActiveStore::Attach(StoreWriter& writer, StoreRepair& repair) {
  kApplyThread.Check();
  PINTLE_CHECK(is_open() && writer_ == nullptr, "attached too early, or twice");
  writer_ = &writer;
  repair_ = &repair;
  writer.Use(write_queue_);
  if (const size_t bytes = write_queue_->waiting_bytes(); bytes > 0) writer.Waits(bytes);
}

absl::Status ActiveStore::Replace(std::unique_ptr<kv::Backend> backend, const std::string& folder) {
  kApplyThread.Check();
  PINTLE_ASSIGN_OR_RETURN(storage::WriteBehind::Opened opened, WithPosition(std::move(backend)));
  auto queue = std::make_unique<storage::WriteBehind>(
      std::move(opened),
      storage::WriteBehind::Doors{.reopen = [this, folder] { return Reopen(folder); },
                                  .waits =
                                      [this](size_t bytes) {
                                        if (writer_ != nullptr) writer_->Waits(bytes);
                                      }});
  auto closed = std::make_shared<std::atomic<bool>>(false);
  const std::shared_ptr<storage::WriteBehind> shared(
      queue.release(), [closed](const storage::WriteBehind* unused) {
        delete unused;  // NOLINT(cppcoreguidelines-owning-memory)
        *closed = true;
      });
  const kv::ByteSource index = IndexKeeper::FileIn(files_, folder);
  if (is_open()) {
    PINTLE_RETURN_IF_ERROR(store_->Reload(shared, index));
  } else {
    kv::StoreOptions options = options_.store;
    options.on_damage = [this](const absl::Status& why) {
      if (repair_ != nullptr) repair_->ReportCorruption(why);
    };
    PINTLE_ASSIGN_OR_RETURN(store_, kv::Store::Open(shared, options, index));
  }
  if (writer_ != nullptr) writer_->Use(shared);
  write_queue_ = shared;
  if (ClosedFlag previous = std::exchange(closed_, std::move(closed))) {
    const base::MutexLock lock(mutex_);
    old_backends_closed_.push_back(std::move(previous));
  }
  return absl::OkStatus();
}

// Store thread, after the disk was full. The write queue still has what was not flushed.
absl::StatusOr<storage::WriteBehind::Opened> ActiveStore::Reopen(const std::string& folder) {
  const absl::StatusOr<uint64_t> free = files_.FreeBytes(folder);
  const uint64_t reserved = options_.reserve == nullptr ? 0 : options_.reserve->size_bytes();
  const uint64_t needed = options_.room_to_go_on_bytes;
  if (free.ok() && *free < needed - std::min(needed, reserved)) {
    return absl::ResourceExhaustedError("still not enough disk space");
  }
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<kv::Backend> backend, host_.OpenBackend(folder));
  return WithPosition(std::move(backend));
}

raft::EntryId ActiveStore::position() const {
  if (!is_open()) return {};
  return {raft::Term(store_->term()), raft::Index(store_->sequence().value())};
}

bool ActiveStore::OldBackendsAreClosed() {
  const base::MutexLock lock(mutex_);
  std::erase_if(old_backends_closed_, [](const ClosedFlag& closed) { return closed->load(); });
  return old_backends_closed_.empty();
}

}  // namespace pintle::server::replica
