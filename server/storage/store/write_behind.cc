#include "server/storage/store/write_behind.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "server/storage/store/overlay.h"

namespace pintle::server::storage {
namespace {

using kv::BackendBatch;
using Visit = std::function<bool(std::string_view, std::string_view)>;

constexpr size_t kBytesOfAnOp = 160;  // besides key and value
constexpr std::string_view kOverlayEnd = "\xff\xff\xff\xff\xff\xff\xff\xff";

size_t BytesOf(const BackendBatch& batch) {
  size_t bytes = 0;
  for (const BackendBatch::Op& op : batch.ops) {
    bytes += kBytesOfAnOp + op.key.size() + (op.value == nullptr ? 0 : op.value->size());
  }
  return bytes;
}

// What waits, by key: the newest of each in [first, last).
class Overlay {
 public:
  Overlay(std::vector<std::shared_ptr<const BackendBatch>> batches, std::string_view first,
          std::string_view last)
      : batches_(std::move(batches)) {
    for (const auto& batch : batches_) {
      for (const BackendBatch::Op& op : batch->ops) {
        if (op.key >= first && op.key < last) newest_.insert_or_assign(op.key, op.value.get());
      }
    }
  }

  // Nothing: what is below counts. Null: deleted.
  std::optional<const std::string*> Find(std::string_view key) const {
    const auto found = newest_.find(key);
    if (found == newest_.end()) return std::nullopt;
    return found->second;
  }

  absl::Status Scan(const kv::BackendReader& below, std::string_view first, std::string_view last,
                    const Visit& visit) const {
    return ScanOver(newest_, below, first, last, visit);
  }

 private:
  const std::vector<std::shared_ptr<const BackendBatch>> batches_;
  std::map<std::string_view, const std::string*> newest_;
};

absl::Status NoKey(std::string_view key) {
  return absl::NotFoundError(
      absl::StrCat("key not found: ", absl::CHexEscape({key.data(), key.size()})));
}

absl::StatusOr<std::string> ValueOf(const std::string* value, std::string_view key) {
  if (value == nullptr) return NoKey(key);
  return *value;
}

bool IsFailure(const absl::Status& status) { return !status.ok() && !absl::IsNotFound(status); }

}  // namespace

// The backend frozen, and over it what waited at that moment.
class WriteBehind::Frozen final : public kv::BackendReader {
 public:
  Frozen(const WriteBehind& store, Moment moment, std::unique_ptr<const kv::BackendReader> content)
      : store_(store),
        token_(std::move(moment.snapshot_token)),
        backend_(std::move(moment.backend)),
        content_(std::move(content)),
        overlay_(std::move(moment.waiting), "", kOverlayEnd) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    if (const auto waiting = overlay_.Find(key)) return ValueOf(*waiting, key);
    absl::StatusOr<std::string> value = content_->Get(key);
    if (IsFailure(value.status())) return Explain(value.status());
    return value;
  }
  absl::Status Scan(std::string_view first, std::string_view last,
                    const Visit& visit) const override {
    const absl::Status status = overlay_.Scan(*content_, first, last, visit);
    return IsFailure(status) ? Explain(status) : status;
  }

 private:
  // The files belong to the one that was opened after it: no damage.
  absl::Status Explain(const absl::Status& status) const {
    if (store_.IsCurrent(*backend_)) return status;
    return absl::UnavailableError("the store has been reopened");
  }

  const WriteBehind& store_;
  const std::shared_ptr<const void> token_;
  const std::shared_ptr<kv::Backend> backend_;  // outlives content_
  const std::unique_ptr<const kv::BackendReader> content_;
  const Overlay overlay_;
};

WriteBehind::WriteBehind(Opened opened, Doors doors)
    : doors_(std::move(doors)), backend_(std::move(opened.backend)), durable_(opened.sequence) {}

absl::Status WriteBehind::TakeBatch(BackendBatch&& batch) {
  const size_t bytes = BytesOf(batch);
  Item item{std::make_shared<const BackendBatch>(std::move(batch)), bytes};
  size_t waiting = 0;
  {
    const std::lock_guard lock(mutex_);
    PINTLE_RETURN_IF_ERROR(failure_);
    waiting = waiting_bytes_ += item.bytes;
    items_.push_back(std::move(item));
  }
  doors_.waits(waiting);
  return absl::OkStatus();
}

size_t WriteBehind::waiting_bytes() const {
  const std::lock_guard lock(mutex_);
  return waiting_bytes_;
}

// Under the lock.
void WriteBehind::IndexWaiting() const {
  for (; indexed_ < items_.size(); ++indexed_) {
    for (const BackendBatch::Op& op : items_[indexed_].batch->ops) {
      const auto [at, is_new] = newest_.try_emplace(op.key, &op);
      if (is_new) continue;
      // The key goes with its batch, and so must be this one's, too.
      newest_.erase(at);
      newest_.emplace(op.key, &op);
    }
  }
}

// Under the lock.
WriteBehind::Moment WriteBehind::NowLocked() const {
  Moment moment{.backend = backend_, .snapshot_token = snapshot_token_};
  moment.waiting.reserve(items_.size() - written_);
  for (size_t i = written_; i < items_.size(); ++i) moment.waiting.push_back(items_[i].batch);
  return moment;
}

WriteBehind::Moment WriteBehind::Now() const {
  const std::lock_guard lock(mutex_);
  return NowLocked();
}

// Asked by who has failed to read.
bool WriteBehind::IsCurrent(const kv::Backend& backend) const {
  const std::lock_guard reopened(reopening_);
  const std::lock_guard lock(mutex_);
  return backend_.get() == &backend;
}

absl::StatusOr<std::string> WriteBehind::Get(std::string_view key) const {
  for (;;) {
    std::shared_ptr<kv::Backend> backend;
    std::optional<std::shared_ptr<const std::string>> waiting;
    {
      const std::lock_guard lock(mutex_);
      IndexWaiting();
      backend = backend_;
      const auto found = newest_.find(key);
      if (found != newest_.end()) waiting = found->second->value;
    }
    if (waiting) return ValueOf(waiting->get(), key);
    absl::StatusOr<std::string> value = backend->Get(key);
    if (!IsFailure(value.status()) || IsCurrent(*backend)) return value;
  }
}

absl::Status WriteBehind::Scan(std::string_view first, std::string_view last,
                               const Visit& visit) const {
  std::string next(first);
  bool wants_more = true;
  for (;;) {
    Moment now = Now();
    const std::string from = next;  // the backend's error quotes it, after `next` has moved on
    const Overlay overlay(std::move(now.waiting), from, last);
    absl::Status status =
        overlay.Scan(*now.backend, from, last, [&](std::string_view key, std::string_view value) {
          next.assign(key).push_back('\0');
          wants_more = visit(key, value);
          return wants_more;
        });
    if (status.ok() || IsCurrent(*now.backend)) return status;
    if (!wants_more) return absl::OkStatus();
  }
}

// Both under the lock: what the writer does meanwhile must not be missing from both.
std::unique_ptr<const kv::BackendReader> WriteBehind::NewSnapshot() const {
  Moment moment;
  std::unique_ptr<const kv::BackendReader> content;
  {
    const std::lock_guard not_retired(reopening_);
    const std::lock_guard lock(mutex_);
    moment = NowLocked();
    content = moment.backend->NewSnapshot();
  }
  return std::make_unique<Frozen>(*this, std::move(moment), std::move(content));
}

kv::Sequence WriteBehind::durable_sequence() const {
  const std::lock_guard lock(mutex_);
  return std::max(durable_, backend_->durable_sequence());
}

std::vector<WriteBehind::Item> WriteBehind::TakeFront(size_t count) {
  const auto end = items_.begin() + static_cast<std::ptrdiff_t>(count);
  std::vector<Item> taken(std::make_move_iterator(items_.begin()), std::make_move_iterator(end));
  items_.erase(items_.begin(), end);
  written_ -= count;
  indexed_ -= count;
  for (const Item& item : taken) kept_bytes_ -= item.bytes;
  return taken;
}

void WriteBehind::MarkWritten() {
  const std::lock_guard lock(mutex_);
  const Item& item = items_[written_++];
  waiting_bytes_ -= item.bytes;
  kept_bytes_ += item.bytes;
  if (indexed_ < written_) {
    indexed_ = written_;
    return;
  }
  for (const BackendBatch::Op& op : item.batch->ops) {
    const auto found = newest_.find(op.key);
    if (found != newest_.end() && found->second == &op) newest_.erase(found);
  }
}

// A batch without a position (a compaction's) is durable with the next that has one.
void WriteBehind::DropDurable(kv::Sequence durable) {
  std::vector<Item> dropped;  // freed outside the lock
  const std::lock_guard lock(mutex_);
  durable_ = std::max(durable_, durable);
  size_t count = 0;
  for (size_t i = 0; i < written_ && items_[i].batch->sequence <= durable_; ++i) {
    if (items_[i].batch->sequence) count = i + 1;
  }
  dropped = TakeFront(count);
}

absl::Status WriteBehind::KeepFew() {
  {
    const std::lock_guard lock(mutex_);
    if (kept_bytes_ <= kMostKeptBytes) return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(backend_->Flush());
  std::vector<Item> dropped;
  const std::lock_guard lock(mutex_);
  durable_ = std::max(durable_, backend_->durable_sequence());
  dropped = TakeFront(written_);
  return absl::OkStatus();
}

absl::Status WriteBehind::Reopen() {
  PINTLE_ASSIGN_OR_RETURN(Opened again, doors_.reopen());
  base::FaultPoint("store.reopened");
  std::shared_ptr<kv::Backend> old;  // closed outside the lock
  const std::lock_guard lock(mutex_);
  if (again.sequence < durable_) {
    return absl::DataLossError(absl::StrCat("the store reverted to entry ", again.sequence.value(),
                                            ", although it was flushed at ", durable_.value()));
  }
  old = std::exchange(backend_, std::move(again.backend));
  durable_ = again.sequence;
  size_t has = 0;
  for (size_t i = 0; i < items_.size() && items_[i].batch->sequence <= again.sequence; ++i) {
    if (items_[i].batch->sequence) has = i + 1;
  }
  written_ = has;
  waiting_bytes_ = kept_bytes_ = 0;
  newest_.clear();
  indexed_ = has;
  for (size_t i = 0; i < items_.size(); ++i)
    (i < has ? kept_bytes_ : waiting_bytes_) += items_[i].bytes;
  out_of_room_ = false;
  return absl::OkStatus();
}

// One that failed for want of room takes nothing more, and is opened again.
absl::Status WriteBehind::WriteOne(const BackendBatch& batch) {
  PINTLE_RETURN_IF_ERROR(backend_->Apply(batch));
  MarkWritten();
  DropDurable(backend_->durable_sequence());
  return KeepFew();
}

absl::StatusOr<bool> WriteBehind::WriteNext() {
  const std::lock_guard writing(writing_);
  BatchPtr next;
  {
    const std::lock_guard lock(mutex_);
    PINTLE_RETURN_IF_ERROR(failure_);
    if (written_ == items_.size() && !out_of_room_) return false;
    if (written_ < items_.size()) next = items_[written_].batch;
  }
  absl::Status status;
  if (out_of_room_) {
    const std::lock_guard handing_over(reopening_);
    status = Reopen();
    if (status.ok()) return true;  // what is next may be another one now
  } else {
    status = WriteOne(*next);
    out_of_room_ = absl::IsResourceExhausted(status);
  }
  if (status.ok()) return true;
  if (!absl::IsResourceExhausted(status)) {
    const std::lock_guard lock(mutex_);
    failure_ = status;
  }
  return status;
}

absl::Status WriteBehind::Flush() {
  for (;;) {
    PINTLE_ASSIGN_OR_RETURN(const bool more, WriteNext());
    if (!more) break;
  }
  const std::lock_guard writing(writing_);
  return AfterFlush(backend_->Flush());
}

absl::Status WriteBehind::AfterFlush(const absl::Status& status) {
  if (status.ok()) DropDurable(backend_->durable_sequence());
  if (absl::IsResourceExhausted(status)) out_of_room_ = true;
  return status;
}

absl::Status WriteBehind::RewriteNext(RewriteCursor& cursor) {
  const std::lock_guard writing(writing_);
  auto* const tables = dynamic_cast<Rewritable*>(backend_.get());
  if (tables != nullptr) return AfterFlush(tables->RewriteNext(cursor));
  cursor.done = true;
  return absl::OkStatus();
}

absl::Status WriteBehind::ReopenIfNeeded() {
  const std::lock_guard writing(writing_);
  auto* const tables = dynamic_cast<Rewritable*>(backend_.get());
  if (tables == nullptr || !tables->needs_reopening()) return absl::OkStatus();
  if (backend_.use_count() > 1) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(AfterFlush(backend_->Flush()));
  const std::lock_guard handing_over(reopening_);  // keeps new snapshots out
  if (backend_.use_count() > 1) return absl::OkStatus();
  tables->Retire();
  out_of_room_ = true;  // if the opening fails, WriteNext repeats it
  return Reopen();
}

uint64_t WriteBehind::table_bytes() const {
  const Moment now = Now();
  const auto* const tables = dynamic_cast<const Rewritable*>(now.backend.get());
  return tables == nullptr ? 0 : tables->table_bytes();
}

std::weak_ptr<const void> WriteBehind::TrackOpenSnapshots() {
  const std::lock_guard lock(mutex_);
  return std::exchange(snapshot_token_, std::make_shared<char>());
}

}  // namespace pintle::server::storage
