#include "kv/mvcc/write_responses.h"

#include <map>
#include <utility>

#include "kv/errors.h"

namespace pintle::kv {
namespace {

class RecordsOfWrite final : public PlanSource, private RecordReader {
 public:
  RecordsOfWrite(std::shared_ptr<SharedState> shared, std::shared_ptr<SharedState::Frozen> frozen,
                 std::map<Revision, EncodedKeyValue> unwritten, int64_t revision)
      : shared_(std::move(shared)),
        frozen_(std::move(frozen)),
        unwritten_(std::move(unwritten)),
        revision_(revision) {}

  const RecordReader& records() const override { return *this; }

  absl::Status ReadFailed(const absl::Status& status, int64_t /*revision*/) const override {
    const absl::Status cause = absl::IsNotFound(status) ? ErrRecordMissing() : status;
    shared_->Note(cause);
    return ErrAppliedButUnreadable(revision_, cause);
  }

 private:
  EncodedKeyValue InMemory(Revision revision) const override {
    const auto found = unwritten_.find(revision);
    return found != unwritten_.end() ? found->second : shared_->records.InMemory(revision);
  }

  absl::Status Load(std::span<RecordSlot> slots) const override {
    absl::Status status = shared_->records.Load(slots);
    if (status.ok()) return status;
    // A frozen backend serves one thread at a time. Apply never takes this lock once there is one.
    return frozen_->With([&](const auto& frozen) {
      return frozen == nullptr ? status : StoredRecords(*frozen, shared_->cache).Load(slots);
    });
  }

  const std::shared_ptr<SharedState> shared_;  // its backend outlives frozen_
  const std::shared_ptr<SharedState::Frozen> frozen_;
  const std::map<Revision, EncodedKeyValue> unwritten_;  // of the write's own batch
  const int64_t revision_;
};

}  // namespace

ReadPlanPtr PlanWriteResponse(ReadPlanner& planner, const PendingRecords& pending,
                              std::shared_ptr<SharedState> shared, int64_t revision) {
  auto frozen = shared->frozen_for_responses.lock();
  if (frozen == nullptr)
    shared->frozen_for_responses = frozen = std::make_shared<SharedState::Frozen>();
  std::map<Revision, EncodedKeyValue> unwritten;
  planner.ForEachDeferredRecord([&](Revision record) {
    if (pending.IsUnwritten(record)) unwritten.emplace(record, pending.InMemory(record));
  });
  return planner.TakePlan(std::make_shared<RecordsOfWrite>(std::move(shared), std::move(frozen),
                                                           std::move(unwritten), revision));
}

void FreezeForWriteResponses(SharedState& shared) {
  const auto frozen = std::exchange(shared.frozen_for_responses, {}).lock();
  if (frozen == nullptr) return;
  std::unique_ptr<const BackendReader> content = shared.backend->NewSnapshot();
  frozen->With([&](auto& reader) { reader = std::move(content); });
}

}  // namespace pintle::kv
