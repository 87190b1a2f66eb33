// The parts of kv/backend.h that need the layout of record keys.
#include "kv/backend.h"
#include "kv/record/record.h"

namespace pintle::kv {

void RecordSlot::Fill(std::string_view record_key, base::SharedBytes record) {
  value = std::move(record);
  tombstone = record_key.size() == RecordKeyBytes(/*tombstone=*/true);
}

absl::Status BackendReader::GetRecords(std::span<RecordSlot> slots) const {
  for (RecordSlot& slot : slots) {
    for (const bool tombstone : {false, true}) {
      if (slot.value != nullptr) break;
      const InlineRecordKey key(slot.revision, tombstone);
      const absl::StatusOr<std::string> bytes = Get(key.view());
      if (bytes.ok()) slot.Fill(key.view(), base::SharedBytes(*bytes));
      if (!bytes.ok() && !absl::IsNotFound(bytes.status())) return bytes.status();
    }
  }
  return absl::OkStatus();
}

}  // namespace pintle::kv
