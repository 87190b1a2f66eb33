// ArchiveClient: one member's Bucket. It notes what a step of the archiver changes, so that the
// simulation can make the uploads take time, and can judge the removals.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::sim {

class ArchiveClient final : public server::archive::Bucket {
 public:
  using Files = server::archive::MemoryBucket::Files;
  using Fault = server::archive::MemoryBucket::Fault;
  struct Effects {
    Files written;
    std::vector<std::string> removed;
  };

  explicit ArchiveClient(Files& files) : files_(files), bucket_(files) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    Remember(path);
    return bucket_.Put(path, bytes);
  }
  absl::Status Remove(const std::string& path) override {
    Remember(path);
    return bucket_.Remove(path);
  }
  absl::StatusOr<std::string> Get(const std::string& path) override { return bucket_.Get(path); }
  absl::StatusOr<server::archive::Listing> List(const std::string& directory) override {
    return bucket_.List(directory);
  }
  bool LeavesMachine() override { return true; }

  void SetFault(Fault fault) { bucket_.fault = fault; }

  // Takes back the changes since the last call, and returns them.
  Effects TakeBack() {
    Effects effects;
    for (auto& [path, before] : std::exchange(before_, {})) {
      Files::node_type after = files_.extract(path);
      if (!after && before) effects.removed.push_back(path);
      if (after && after.mapped() != before) effects.written.insert(std::move(after));
      if (before) files_[path] = *std::move(before);
    }
    return effects;
  }

 private:
  void Remember(const std::string& path) {
    const auto file = files_.find(path);
    before_.try_emplace(path, file == files_.end() ? std::nullopt : std::optional(file->second));
  }

  Files& files_;
  server::archive::MemoryBucket bucket_;
  std::map<std::string, std::optional<std::string>> before_;
};

}  // namespace pintle::sim
