// BackupRetention: which backups `pintle snapshot save --keep` deletes (pruning.h). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "server/convert/backup/origin.h"

namespace pintle::server::cli {

struct BackupLineage {
  backup::BackupOrigin origin;
  uint64_t index = 0;  // of its last log entry
};

class BackupRetention {
 public:
  enum class Fate : uint8_t {
    kKept,
    kForeign,  // it is of another cluster or history, so it stays and does not count
    kDeleted,
  };

  // For the backup that has just been saved, which is one of the `count` that remain.
  BackupRetention(std::string name, BackupLineage own, size_t count)
      : name_(std::move(name)), own_(std::move(own)), count_(count) {}

  // Call it for each of the other backups, newest first. Their names sort by time. `lineage` is
  // nullopt if the file does not say whose it is.
  Fate DecideNext(const std::string& name, const std::optional<BackupLineage>& lineage);

 private:
  const std::string name_;
  const BackupLineage own_;
  const size_t count_;
  size_t counted_ = 1;
};

}  // namespace pintle::server::cli
