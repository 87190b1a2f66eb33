// LeveldbStore: the store of release 1.0.0 and earlier, a LevelDB database without its log
// (docs/formats/data-dir.md). No member runs on it: it is read to convert it, and by the commands
// that load a stopped member. Its files are never changed.
//
// One thread. Errors: DATA_LOSS if files are corrupt or missing, INTERNAL otherwise.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "server/storage/file_system.h"
#include "server/storage/overlay_file_system.h"

namespace leveldb {
class DB;
}  // namespace leveldb

namespace pintle::server::conversion {

class LeveldbEnv;

class LeveldbStore final : public kv::Backend {
 public:
  static bool IsIn(storage::FileSystem& files, const std::string& folder);

  // LevelDB writes when it opens, hence the overlay. What is applied stays in memory. A directory
  // without tables is an empty store.
  static absl::StatusOr<std::unique_ptr<LeveldbStore>> Open(storage::OverlayFileSystem& files,
                                                            const std::string& folder);
  ~LeveldbStore() override;

  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  absl::Status Apply(const kv::BackendBatch& batch) override;
  absl::Status Flush() override { return absl::OkStatus(); }
  kv::Sequence durable_sequence() const override { return {}; }
  // Its reads must not be nested.
  std::unique_ptr<const kv::BackendReader> NewSnapshot() const override;

 private:
  explicit LeveldbStore(storage::FileSystem& files);
  absl::Status WriteMemtable();

  const std::unique_ptr<LeveldbEnv> env_;
  std::unique_ptr<leveldb::DB> db_;
  size_t memtable_bytes_ = 0;
};

// The store in that directory, in whichever format it is. It is not flushed when it closes.
absl::StatusOr<std::unique_ptr<kv::Backend>> OpenAnyStore(storage::OverlayFileSystem& files,
                                                          const std::string& folder);

}  // namespace pintle::server::conversion
