// Bucket: where an archive's files are kept. Paths are relative, with '/' between their parts.
//
// Every call blocks, and may come from any thread. Errors name the file; NOT_FOUND comes only from
// Get, for a file that is absent.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace pintle::server::archive {

inline constexpr size_t kMaxFileBytes = size_t{1} << 30;
inline constexpr size_t kMaxListedEntries = 1'000'000;

struct Listing {
  struct File {
    std::string name;
    uint64_t bytes = 0;
  };
  std::vector<File> files;
  std::vector<std::string> directories;
};

class Bucket {
 public:
  virtual ~Bucket() = default;

  // The file appears whole or not at all, and is durable on success.
  virtual absl::Status Put(const std::string& path, std::string_view bytes) = 0;
  virtual absl::StatusOr<std::string> Get(const std::string& path) = 0;
  // An absent file is no error.
  virtual absl::Status Remove(const std::string& path) = 0;
  // One level, in any order. "" is the root. An absent directory is empty.
  virtual absl::StatusOr<Listing> List(const std::string& directory) = 0;

  // Ends the calls under way where that is possible, and fails later ones.
  virtual void Cancel() {}
  // False unless the files are known to be on another machine.
  virtual bool LeavesMachine() = 0;
};

}  // namespace pintle::server::archive
