// DamageLog: tells the operator about damaged segments. Each change is logged once, and the sum is
// published as a DamageReport. Thread: one at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "kv/read_view.h"
#include "server/replica/damage/missing_records.h"
#include "server/replica/damage_report.h"
#include "server/storage/store/repairable.h"

namespace pintle::server::replica {

class DamageLog {
 public:
  explicit DamageLog(PublishedDamage& published) : published_(published) {}

  // True: more of its records are missing than were known.
  bool Found(const storage::DamagedSegment& segment, const MissingRecords& missing,
             const kv::ReadView& view);
  void Rewritten(const storage::DamagedSegment& segment);
  // Forgets the segments that were not found again since the last call.
  void EndRound(const kv::ReadView& view);

 private:
  struct Entry {
    uint64_t missing = 0;
    std::vector<DamageReport::Record> records;
    bool seen = false;
  };

  void Publish(const kv::ReadView& view);

  PublishedDamage& published_;
  std::map<std::string, Entry> entries_;  // by path
};

}  // namespace pintle::server::replica
