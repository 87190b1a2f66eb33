#include "kv/record/spliced_reader.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::kv {

SplicedReader::SplicedReader(std::shared_ptr<const BackendReader> records, int64_t revision,
                             std::shared_ptr<const BackendReader> state)
    : records_(std::move(records)),
      end_of_records_(FirstRecordKey(revision + 1)),
      state_(std::move(state)) {}

absl::StatusOr<std::string> SplicedReader::Get(std::string_view key) const {
  return key < end_of_records_ ? records_->Get(key) : state_->Get(key);
}

absl::Status SplicedReader::Scan(
    std::string_view first, std::string_view last,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  const std::string_view seam = end_of_records_;
  bool more = true;
  if (first < seam) {
    PINTLE_RETURN_IF_ERROR(records_->Scan(
        first, std::min(last, seam),
        [&](std::string_view key, std::string_view value) { return more = visit(key, value); }));
  }
  if (!more || last <= seam) return absl::OkStatus();
  return state_->Scan(std::max(first, seam), last, visit);
}

}  // namespace pintle::kv
