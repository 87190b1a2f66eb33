// MemoryBucket: one client's view of files in memory, with faults of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"

namespace pintle::server::archive {

class MemoryBucket final : public Bucket {
 public:
  using Files = std::map<std::string, std::string>;
  enum class Fault : uint8_t { kNone, kUnreachable, kFull, kLosesResponses, kNoRemovals };
  static constexpr int kFaults = 5;

  explicit MemoryBucket(Files& files) : files_(files) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    if (fault == Fault::kUnreachable || fault == Fault::kFull) return Failure();
    files_[path] = bytes;
    return fault == Fault::kLosesResponses ? Failure() : absl::OkStatus();
  }
  absl::StatusOr<std::string> Get(const std::string& path) override {
    if (fault == Fault::kUnreachable) return Failure();
    ++reads;
    const auto file = files_.find(path);
    if (file == files_.end()) return absl::NotFoundError(path);
    return file->second;
  }
  absl::Status Remove(const std::string& path) override {
    if (fault == Fault::kUnreachable || fault == Fault::kNoRemovals) return Failure();
    files_.erase(path);
    return fault == Fault::kLosesResponses ? Failure() : absl::OkStatus();
  }
  absl::StatusOr<Listing> List(const std::string& directory) override {
    if (fault == Fault::kUnreachable) return Failure();
    const std::string prefix = directory.empty() ? "" : directory + "/";
    Listing listing;
    auto file = files_.lower_bound(prefix);
    while (file != files_.end() && file->first.starts_with(prefix)) {
      const size_t slash = file->first.find('/', prefix.size());
      const std::string name = file->first.substr(prefix.size(), slash - prefix.size());
      if (slash == std::string::npos) {
        listing.files.push_back({name, file++->second.size()});
      } else {
        listing.directories.push_back(name);
        file = files_.lower_bound(prefix + name + "0");  // the character after '/'
      }
    }
    return listing;
  }
  bool LeavesMachine() override { return true; }

  Fault fault = Fault::kNone;
  std::atomic<int> reads = 0;

 private:
  static absl::Status Failure() { return absl::UnavailableError("a fault of the bucket"); }

  Files& files_;
};

}  // namespace pintle::server::archive
