#include "server/storage/store/write_behind.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/overlay.h"

namespace pintle::server::storage {
namespace {

using kv::BackendBatch;
using Batches = std::vector<std::shared_ptr<const BackendBatch>>;
using Visit = std::function<bool(std::string_view, std::string_view)>;

constexpr size_t kBytesOfAnOp = 160;  // besides key and value
constexpr std::string_view kOverlayEnd = "\xff\xff\xff\xff\xff\xff\xff\xff";

// A compaction counts by its work. Its dead records take memory that the index has just released.
constexpr size_t kBytesOfACompaction = size_t{64} << 10;

size_t BytesOf(const BackendBatch& batch) {
  size_t bytes = batch.dead == nullptr ? 0 : kBytesOfACompaction;
  for (const BackendBatch::Op& op : batch.ops) {
    bytes += kBytesOfAnOp + op.key.size() + op.value->size();
  }
  return bytes;
}

// The newest value of each key in [first, last); null: deleted. It points into `batches`.
using Overlay = std::map<std::string_view, base::SharedBytes>;
Overlay OverlayOf(const Batches& batches, std::string_view first, std::string_view last) {
  Overlay newest;
  for (const auto& batch : batches) {
    for (const BackendBatch::Op& op : batch->ops) {
      const std::string_view key = op.key;
      if (key >= first && key < last) newest.insert_or_assign(key, op.value);
    }
  }
  return newest;
}

absl::StatusOr<std::string> ValueOf(const base::SharedBytes& value, std::string_view key) {
  if (value == nullptr) return kv::KeyNotFound(key);
  return std::string(*value);
}

// `newest` maps keys to what `value_of` takes.
template <typename Map, typename Projection>
void FillFrom(const Map& newest, std::span<kv::RecordSlot> slots, Projection value_of) {
  for (kv::RecordSlot& slot : newest.empty() ? slots.first(0) : slots) {
    for (const bool tombstone : {false, true}) {
      const auto found = newest.find(kv::InlineRecordKey(slot.revision, tombstone).view());
      if (found != newest.end()) slot.Fill(found->first, value_of(found->second));
    }
  }
}

// The backend frozen, and over it what waited at that moment.
class FrozenQueue final : public kv::BackendReader {
 public:
  FrozenQueue(Batches waiting, std::unique_ptr<const kv::BackendReader> content)
      : waiting_(std::move(waiting)), content_(std::move(content)) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    const Index& queued = index();
    if (queued.IsDead(key)) return kv::KeyNotFound(key);
    const auto found = queued.newest.find(key);
    return found == queued.newest.end() ? content_->Get(key) : ValueOf(found->second, key);
  }
  absl::Status GetRecords(std::span<kv::RecordSlot> slots) const override {
    const Index& queued = index();
    if (!queued.dead.empty()) return BackendReader::GetRecords(slots);
    FillFrom(queued.newest, slots, [](const base::SharedBytes& value) { return value; });
    return content_->GetRecords(slots);
  }
  absl::Status Scan(std::string_view first, std::string_view last,
                    const Visit& visit) const override {
    const Index& queued = index();
    if (queued.dead.empty()) return ScanOver(queued.newest, *content_, first, last, visit);
    return ScanOver(queued.newest, *content_, first, last,
                    [&](std::string_view key, std::string_view value) {
                      return queued.IsDead(key) || visit(key, value);
                    });
  }
  uint64_t pinned_bytes() const override { return content_->pinned_bytes(); }

 private:
  struct Index {
    bool IsDead(std::string_view key) const {
      const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
      return id && std::ranges::any_of(dead, [&](const auto& list) {
               return std::ranges::binary_search(list, id->revision, {}, &kv::DeadRecord::revision);
             });
    }

    Overlay newest;
    std::vector<std::vector<kv::DeadRecord>> dead;  // each compaction's, sorted
  };

  // Built by the first read, since freezing runs on the apply thread.
  const Index& index() const {
    if (index_) return *index_;
    index_ = Index{.newest = OverlayOf(waiting_, "", kOverlayEnd)};
    for (const auto& batch : waiting_) {
      if (batch->dead != nullptr) index_->dead.push_back(kv::SortedDeadRecords(*batch->dead));
    }
    return *index_;
  }

  const Batches waiting_;
  const std::unique_ptr<const kv::BackendReader> content_;
  mutable std::optional<Index> index_;
};

}  // namespace

WriteBehind::WriteBehind(std::unique_ptr<kv::Backend> backend,
                         std::function<void(size_t bytes)> on_queued)
    : backend_(std::move(backend)),
      rewritable_(dynamic_cast<Rewritable*>(backend_.get())),
      on_queued_(std::move(on_queued)) {}

absl::Status WriteBehind::TakeBatch(BackendBatch&& batch) {
  const size_t bytes = BytesOf(batch);
  Item item{std::make_shared<const BackendBatch>(std::move(batch)), bytes};
  size_t waiting = 0;
  {
    const base::MutexLock lock(mutex_);
    PINTLE_RETURN_IF_ERROR(failure_);
    waiting = queued_bytes_ += item.bytes;
    items_.push_back(std::move(item));
  }
  on_queued_(waiting);
  return absl::OkStatus();
}

size_t WriteBehind::waiting_bytes() const {
  const base::MutexLock lock(mutex_);
  return queued_bytes_ + stuck_bytes_;
}

void WriteBehind::IndexWaiting() const {
  for (; indexed_ < items_.size(); ++indexed_) {
    for (const BackendBatch::Op& op : items_[indexed_].batch->ops) {
      const auto [at, is_new] = newest_.try_emplace(std::string_view(op.key), &op);
      if (is_new) continue;
      // The key goes with its batch, and so must be this one's, too.
      newest_.erase(at);
      newest_.emplace(std::string_view(op.key), &op);
    }
  }
}

std::vector<WriteBehind::BatchPtr> WriteBehind::Waiting() const {
  Batches waiting;
  waiting.reserve(items_.size());
  for (const Item& item : items_) waiting.push_back(item.batch);
  return waiting;
}

absl::StatusOr<std::string> WriteBehind::Get(std::string_view key) const {
  std::optional<base::SharedBytes> waiting;
  {
    const base::MutexLock lock(mutex_);
    IndexWaiting();
    const auto found = newest_.find(key);
    if (found != newest_.end()) waiting = found->second->value;
  }
  return waiting ? ValueOf(*waiting, key) : backend_->Get(key);
}

absl::Status WriteBehind::GetRecords(std::span<kv::RecordSlot> slots) const {
  {
    const base::MutexLock lock(mutex_);
    IndexWaiting();
    FillFrom(newest_, slots, [](const BackendBatch::Op* op) { return op->value; });
  }
  return backend_->GetRecords(slots);
}

absl::Status WriteBehind::Scan(std::string_view first, std::string_view last,
                               const Visit& visit) const {
  Batches waiting;
  {
    const base::MutexLock lock(mutex_);
    waiting = Waiting();
  }
  return ScanOver(OverlayOf(waiting, first, last), *backend_, first, last, visit);
}

// Both under the lock: what the writer does meanwhile must not be missing from both.
std::unique_ptr<const kv::BackendReader> WriteBehind::NewSnapshot() const {
  const base::MutexLock lock(mutex_);
  return std::make_unique<FrozenQueue>(Waiting(), backend_->NewSnapshot());
}

void WriteBehind::PopFront() {
  const Item& item = items_.front();
  queued_bytes_ -= item.bytes;
  if (out_of_space_) stuck_bytes_ += item.bytes;
  if (indexed_ > 0) {
    --indexed_;
    for (const BackendBatch::Op& op : item.batch->ops) {
      const auto found = newest_.find(std::string_view(op.key));
      if (found != newest_.end() && found->second == &op) newest_.erase(found);
    }
  }
  items_.pop_front();
}

absl::Status WriteBehind::NoteResult(absl::Status status) {
  if (status.ok() && !out_of_space_) return status;
  const base::MutexLock lock(mutex_);
  out_of_space_ = absl::IsResourceExhausted(status);
  if (status.ok()) stuck_bytes_ = 0;
  if (!out_of_space_) failure_.Update(status);
  return status;
}

absl::StatusOr<bool> WriteBehind::WriteFront() {
  BatchPtr next;  // freed outside the lock
  {
    const base::MutexLock lock(mutex_);
    PINTLE_RETURN_IF_ERROR(failure_);
    if (items_.empty()) return false;
    next = items_.front().batch;
  }
  if (absl::Status status = backend_->Apply(*next); !status.ok()) {
    if (!absl::IsResourceExhausted(NoteResult(status))) return status;
  }
  const base::MutexLock lock(mutex_);
  PopFront();
  return true;
}

absl::StatusOr<bool> WriteBehind::WriteNext() {
  const base::MutexLock writing(writing_);
  PINTLE_ASSIGN_OR_RETURN(const bool written, WriteFront());
  if (written || !out_of_space_) return written;
  PINTLE_RETURN_IF_ERROR(NoteResult(backend_->Flush()));
  return true;
}

// Only what waits now: under load the queue may never be empty.
absl::Status WriteBehind::Flush() {
  const base::MutexLock writing(writing_);
  size_t waiting = 0;
  {
    const base::MutexLock lock(mutex_);
    PINTLE_RETURN_IF_ERROR(failure_);
    waiting = items_.size();
  }
  for (; waiting > 0; --waiting) PINTLE_RETURN_IF_ERROR(WriteFront().status());
  return NoteResult(backend_->Flush());
}

SpaceUsage WriteBehind::usage() const {
  return rewritable_ == nullptr ? SpaceUsage() : rewritable_->usage();
}

absl::StatusOr<bool> WriteBehind::RewriteNext(RewritePass& pass) {
  if (rewritable_ == nullptr) return false;
  const base::MutexLock writing(writing_);
  absl::StatusOr<bool> more = rewritable_->RewriteNext(pass);
  PINTLE_RETURN_IF_ERROR(NoteResult(more.status()));
  return more;
}

absl::StatusOr<bool> WriteBehind::RewriteDamaged(uint64_t segment) {
  const base::MutexLock writing(writing_);
  absl::StatusOr<bool> rewritten = repairable()->RewriteDamaged(segment);
  if (!rewritten.ok()) return NoteResult(rewritten.status());
  return rewritten;
}

absl::Status WriteBehind::ScrubManifest() {
  const base::MutexLock writing(writing_);
  return NoteResult(repairable()->ScrubManifest());
}

void WriteBehind::RemoveRetired() {
  if (rewritable_ == nullptr) return;
  const base::MutexLock writing(writing_);
  rewritable_->RemoveRetired();
}

}  // namespace pintle::server::storage
