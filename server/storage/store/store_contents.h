// StoreContents: everything that a SegmentStore holds at one moment. A copy
// pins the segments of that moment.
//
// Threads: const methods from any. Errors: those of SegmentFiles.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "kv/backend.h"
#include "server/storage/store/record_buffer.h"
#include "server/storage/store/segment.h"
#include "server/storage/store/segment_files.h"
#include "server/storage/store/state_table.h"

namespace pintle::server::storage {

// BackendReader::Get of a record, for a reader that has its own GetRecords.
absl::StatusOr<std::string> GetRecord(const kv::BackendReader& reader, const kv::RecordId& id);

struct StoreContents : kv::BackendReader {
  explicit StoreContents(const SegmentFiles& segment_files) : files(&segment_files) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status GetRecords(std::span<kv::RecordSlot> slots) const override;
  void Prefetch(std::string_view key) const override;
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  uint64_t pinned_bytes() const override;

  const SegmentFiles* files;
  std::shared_ptr<const Segments> segments;
  RecordBuffer buffer;  // newer than all segments
  std::shared_ptr<const StateTable> state;
  StateChanges state_changes;  // since `state` was committed
};

// A copy that is read for long, so that rewriting its segments frees nothing for now.
struct FrozenContents final : StoreContents {
  explicit FrozenContents(const StoreContents& contents);
  FrozenContents(const FrozenContents&) = delete;
  FrozenContents& operator=(const FrozenContents&) = delete;
  ~FrozenContents() override;
};

}  // namespace pintle::server::storage
