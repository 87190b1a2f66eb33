// DamageReport: what a member knows to be wrong with its store, for metrics and `pintle status`.
//
// A plain value. PublishedDamage holds the current one, for any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/mutex.h"

namespace pintle::server::replica {

struct DamageReport {
  static constexpr size_t kMaxListed = 100;

  struct Record {
    std::string key;
    int64_t revision = 0;
    bool is_current = false;  // the key's present value, and not only its history
    bool operator==(const Record&) const = default;
  };

  uint64_t unreadable_records = 0;  // live ones
  std::vector<Record> records;      // the first kMaxListed whose keys are known
  std::vector<std::string> files;   // the first kMaxListed
  // Above 0: records of unknown keys are missing up to this revision (kv/read_view.h).
  int64_t unknown_through = 0;
  // Not empty: why the store's content is wrong, with nothing to rebuild it from.
  std::string corruption;

  bool damaged() const { return unreadable_records > 0 || !corruption.empty(); }
  bool operator==(const DamageReport&) const = default;
};

class PublishedDamage {
 public:
  DamageReport Get() const {
    const base::MutexLock lock(mutex_);
    return report_;
  }
  template <typename Change>
  void Update(const Change& change) {
    const base::MutexLock lock(mutex_);
    change(report_);
  }

 private:
  mutable base::Mutex mutex_;
  DamageReport report_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
