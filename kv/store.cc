#include "kv/store.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/fault_point.h"
#include "base/read_mostly.h"
#include "base/status_macros.h"
#include "kv/guarded.h"
#include "kv/mvcc/store_impl.h"

namespace pintle::kv {
namespace {

// One StoreImpl after the other. What other threads ask for they find behind a lock: the newest
// view, and the state that the content of the moment shares with its views.
class ReloadableStore final : public Store {
 public:
  explicit ReloadableStore(const StoreOptions& options) : options_(options) {}

  absl::Status Reload(std::shared_ptr<Backend> backend, const ByteSource& index_file) override {
    auto content = std::make_unique<StoreImpl>(
        std::make_shared<SharedState>(std::move(backend), options_.value_cache_bytes,
                                      options_.on_damage),
        options_);
    PINTLE_RETURN_IF_ERROR(content->Load(index_file));
    content->shared()->opened_sequence = content->sequence();
    base::FaultPoint("kv.reload_loaded");
    shared_.With([&](auto& shared) {
      if (shared != nullptr) shared->replaced = true;
      shared = content->shared();
    });
    std::swap(content_, content);
    Publish();
    if (size_observer_ != nullptr) ObserveSizes(*size_observer_);
    return absl::OkStatus();
  }

  bool has_unknown_keys() const override { return unknown_keys_.load(std::memory_order_relaxed); }

  // The shared state stays, so that older views still learn of compactions.
  absl::Status ReloadIndex(const ByteSource& index_file) override {
    auto content = std::make_unique<StoreImpl>(content_->shared(), options_);
    absl::Status loaded = content->Load(index_file);
    if (loaded.ok()) std::swap(content_, content);
    content.reset();  // takes the views out of the shared state
    Publish();
    if (size_observer_ != nullptr) ObserveSizes(*size_observer_);
    return loaded;
  }

  Sequence sequence() const override { return content_->sequence(); }
  uint64_t term() const override { return content_->term(); }
  uint64_t hash() const override { return content_->hash(); }

  Sequence durable_sequence() const override {
    const auto shared = shared_.With([](const auto& current) { return current; });
    return std::max(shared->opened_sequence, shared->backend->durable_sequence());
  }

  absl::StatusOr<CommandResult> ApplyInBatch(const auth::Caller& caller, const Command& command,
                                             std::vector<Event>& events,
                                             ReadPlanPtr* unread) override {
    return content_->Apply(caller, command, events, unread);
  }
  bool IsQuick(const Command& command) const override { return content_->IsQuick(command); }
  void PutMeta(std::string_view name, std::string bytes) override {
    content_->PutMeta(name, std::move(bytes));
  }
  void PutUnhashedMeta(std::string_view name, std::string bytes) override {
    content_->PutUnhashedMeta(name, std::move(bytes));
  }
  std::span<const BackendBatch::Op> entry_changes() const override {
    return content_->entry_changes();
  }
  std::optional<std::string> GetMeta(std::string_view name) const override {
    return content_->GetMeta(name);
  }
  void RaiseRevision(int64_t revision) override { content_->RaiseRevision(revision); }
  int64_t applied_revision() const override { return content_->applied_revision(); }
  uint64_t EndEntry(Sequence sequence, uint64_t term) override {
    return content_->EndEntry(sequence, term);
  }
  void BeginHashChain() override { content_->BeginHashChain(); }
  absl::Status Write(Sequence sequence, uint64_t term) override {
    return content_->Write(sequence, term);
  }

  void Publish() override {
    content_->Publish([this](auto& view) { Show(view); });
  }

  absl::StatusOr<bool> CompactSlice() override {
    return content_->CompactSlice([this](auto& view) { Show(view); });
  }

  uint64_t compacted_records() const override { return content_->compacted_records(); }

  bool compacted() const override { return content_->compacted(); }

  int64_t finished_compaction() const override { return content_->finished_compaction(); }
  bool compaction_is_behind() const override { return content_->compaction_is_behind(); }

  std::shared_ptr<const BackendReader> NewSnapshot() const override {
    return content_->NewSnapshot();
  }
  void NewCompactedSnapshot(SnapshotDone done) override {
    content_->NewCompactedSnapshot(std::move(done));
  }

  IndexSource IndexFile() const override { return content_->IndexFile(); }

  std::shared_ptr<const ReadView> view() const override {
    return newest_.Read([](const auto& view) { return view; });
  }

  bool auth_enabled() const override { return auth_enabled_.load(std::memory_order_relaxed); }

  int64_t size_bytes() const override { return size_bytes_.load(std::memory_order_relaxed); }

  void ObserveSizes(SizeObserver& observer) override {
    size_observer_ = &observer;
    content_->set_size_observer(observer);
    observer.Loaded(*view());
  }

 private:
  void Show(std::shared_ptr<const ReadView>& view) {
    auth_enabled_.store(view->auth().enabled(), std::memory_order_relaxed);
    unknown_keys_.store(view->unknown_through() > 0, std::memory_order_relaxed);
    size_bytes_.store(content_->size_bytes(), std::memory_order_relaxed);
    newest_.Write([&](auto& newest) { std::swap(newest, view); });
  }

  const StoreOptions options_;
  std::unique_ptr<StoreImpl> content_;
  SizeObserver* size_observer_ = nullptr;
  Guarded<std::shared_ptr<SharedState>> shared_;
  base::ReadMostly<std::shared_ptr<const ReadView>> newest_;
  std::atomic<int64_t> size_bytes_ = 0;
  std::atomic<bool> auth_enabled_ = false;
  std::atomic<bool> unknown_keys_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> Store::Open(std::shared_ptr<Backend> backend,
                                                   const StoreOptions& options,
                                                   const ByteSource& index_file) {
  auto store = std::make_unique<ReloadableStore>(options);
  PINTLE_RETURN_IF_ERROR(store->Reload(std::move(backend), index_file));
  return store;
}

absl::StatusOr<std::unique_ptr<Store>> Store::Open(Backend& backend, const StoreOptions& options) {
  return Open(std::shared_ptr<Backend>(std::shared_ptr<Backend>(), &backend), options);
}

}  // namespace pintle::kv
