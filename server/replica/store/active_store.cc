#include "server/replica/store/active_store.h"

#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "server/replica/store/index_keeper.h"
#include "server/storage/fatal.h"
#include "server/storage/store/manifest.h"

namespace pintle::server::replica {

absl::Status ActiveStore::Open(const std::string& folder) {
  PINTLE_CHECK(!is_open() && writer_ == nullptr, "the store is open already");
  const ThreadRole::Scope role(kApplyThread);
  absl::StatusOr<std::unique_ptr<kv::Backend>> backend = host_.OpenBackend(folder);
  if (absl::IsDataLoss(backend.status())) folder_without_manifest_ = folder;
  PINTLE_RETURN_IF_ERROR(backend.status());
  return Replace(*std::move(backend), folder);
}

void ActiveStore::ExitIfManifestIsReadableAgain() {
  kApplyThread.Check();
  const std::string& folder = folder_without_manifest_;
  if (!folder.empty() && storage::Manifest(files_, folder, /*min_growth_bytes=*/0).Load().ok())
    storage::Fatal("the manifest is readable again; start the member again to return to " + folder);
}

void ActiveStore::Attach(Writer& writer, StoreRepair& repair) {
  kApplyThread.Check();
  PINTLE_CHECK(is_open() && writer_ == nullptr, "attached too early, or twice");
  writer_ = &writer;
  repair_ = &repair;
  writer.Use(write_queue_);
}

absl::Status ActiveStore::Replace(std::unique_ptr<kv::Backend> backend, const std::string& folder) {
  kApplyThread.Check();
  auto queue = std::make_unique<storage::WriteBehind>(std::move(backend), [this](size_t bytes) {
    if (writer_ != nullptr) writer_->Waits(bytes);
  });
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
    options.opens_with_gaps = true;
    options.on_damage = [this](const absl::Status& why) {
      if (repair_ != nullptr) repair_->ReportCorruption(why);
    };
    PINTLE_ASSIGN_OR_RETURN(store_, kv::Store::Open(shared, options, index));
  }
  if (writer_ != nullptr) writer_->Use(shared);
  {
    const base::MutexLock lock(mutex_);
    backend_ = shared;
    if (ClosedFlag previous = std::exchange(closed_, std::move(closed)))
      old_backends_closed_.push_back(std::move(previous));
  }
  write_queue_ = shared;  // may close the old backend
  folder_ = folder;
  chain_.Reset(store_->sequence().value(), store_->hash());
  return absl::OkStatus();
}

absl::Status ActiveStore::ReloadIndex() {
  kApplyThread.Check();
  return store_->ReloadIndex(IndexKeeper::FileIn(files_, folder_));
}

std::shared_ptr<storage::WriteBehind> ActiveStore::backend() const {
  const base::MutexLock lock(mutex_);
  return backend_;
}

bool ActiveStore::TakeNoticedDamage() {
  const base::MutexLock lock(mutex_);
  storage::Repairable* const repairable = backend_->repairable();
  return repairable != nullptr && repairable->TakeNoticed();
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
