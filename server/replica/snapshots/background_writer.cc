#include "server/replica/snapshots/background_writer.h"

#include <memory>
#include <utility>

#include "base/status_macros.h"

namespace pintle::server::replica {

absl::Status BackgroundWriter::Add(kv::BackendBatch batch) {
  PINTLE_RETURN_IF_ERROR(status_);
  for (const kv::BackendBatch::Op& op : batch.ops)
    group_bytes_ += op.key.size() + (op.value == nullptr ? 0 : op.value->size());
  group_.push_back(std::move(batch));
  return group_bytes_ >= max_group_bytes_ ? StartGroup() : absl::OkStatus();
}

absl::Status BackgroundWriter::Finish() {
  PINTLE_RETURN_IF_ERROR(StartGroup());
  return WaitForGroup();
}

absl::Status BackgroundWriter::StartGroup() {
  PINTLE_RETURN_IF_ERROR(WaitForGroup());
  group_bytes_ = 0;
  // Shared, because std::async copies its task again if it cannot start a thread, and then leaves
  // it to WaitForGroup.
  const auto group = std::make_shared<std::vector<kv::BackendBatch>>(std::exchange(group_, {}));
  const auto write = [&backend = backend_, group] {
    for (const kv::BackendBatch& batch : *group) PINTLE_RETURN_IF_ERROR(backend.Apply(batch));
    return absl::OkStatus();
  };
  writing_ = std::async(std::launch::async | std::launch::deferred, write);
  return absl::OkStatus();
}

absl::Status BackgroundWriter::WaitForGroup() {
  if (writing_.valid()) status_ = writing_.get();
  return status_;
}

}  // namespace pintle::server::replica
