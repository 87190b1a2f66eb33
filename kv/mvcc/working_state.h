// WorkingState: the store as the apply thread sees it, ahead of what is published. The pieces that
// commands change.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "kv/auth/auth_table.h"
#include "kv/backend.h"
#include "kv/index/key_index.h"
#include "kv/mvcc/alarm_set.h"
#include "kv/mvcc/lease_table.h"
#include "kv/mvcc/range.h"
#include "kv/record/record_reader.h"
#include "kv/store.h"
#include "kv/types.h"

namespace pintle::kv {

struct WorkingState {
  WorkingState(const StoredRecords& stored, ValueCache& cache)
      : keys(reclaimer), leases(reclaimer), records(stored, cache) {}

  RangeSource Source(int64_t read_revision) const {
    return {.root = keys.root(),
            .revision = read_revision,
            .compact_revision = compact_revision,
            .records = records,
            .writer = &keys};
  }

  void Resize(std::string_view key, int64_t bytes, int64_t outdated_bytes = 0) {
    size_bytes += bytes;
    if (size_observer != nullptr) size_observer->Resized(key, bytes, outdated_bytes);
  }

  // What this member would answer is no longer what the others answer. Remembered, and returned by
  // the next Write: the process must stop.
  void Fail(const absl::Status& status) {
    if (failure.ok()) failure = status;
  }

  Reclaimer reclaimer;  // first: the trees retire into it until they are gone
  KeyIndex keys;
  LeaseTable leases;
  PendingRecords records;
  BackendBatch batch;  // what the next Write writes
  int64_t revision = 1;
  int64_t compact_revision = -1;
  int64_t size_bytes = 0;
  SizeObserver* size_observer = nullptr;
  int64_t unknown_through = 0;                             // unknown_keys.h
  std::map<std::string, std::string, std::less<>> server;  // PutMeta
  AlarmSet alarms;
  auth::AuthTable auth;
  absl::Status failure;
};

}  // namespace pintle::kv
