// Keeps the records of a write's response readable after apply has moved on.
//
// A write cannot be repeated on a newer view, as a read can. So a compaction that finds unread
// plans first freezes the backend for them, and they read there what it has removed. Without a
// compaction they hold neither disk space nor index roots. Apply thread; the plans on any.
#pragma once

#include <cstdint>
#include <memory>

#include "kv/mvcc/read_planner.h"
#include "kv/mvcc/store_view.h"
#include "kv/read_plan.h"

namespace pintle::kv {

// For the write that has just been applied, and has led to `revision`.
ReadPlanPtr PlanWriteResponse(ReadPlanner& planner, const PendingRecords& pending,
                              std::shared_ptr<SharedState> shared, int64_t revision);

// Between batches, before a compaction removes any record.
void FreezeForWriteResponses(SharedState& shared);

}  // namespace pintle::kv
