// Scratch: a private directory in TMPDIR or /var/tmp, which is removed with this object.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {

class Scratch {
 public:
  static absl::StatusOr<std::unique_ptr<Scratch>> Create();
  ~Scratch();
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  std::string PathOf(const std::string& name) const { return path_ + "/" + name; }
  // It does not sync.
  storage::FileSystem& files() const { return *files_; }
  // The store in `directory`, which is created if it is absent. It must end before this does.
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenStore(const std::string& directory) const;

 private:
  explicit Scratch(std::string path) : path_(std::move(path)) {}

  const std::string path_;
  const std::unique_ptr<storage::FileSystem> files_ =
      storage::MakePosixFileSystem(storage::Syncs::kNever);
};

}  // namespace pintle::server::cli
