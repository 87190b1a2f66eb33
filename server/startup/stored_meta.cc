#include "server/startup/stored_meta.h"

#include <utility>

#include "kv/record/record.h"
#include "server/conversion/leveldb_store.h"
#include "server/storage/layout.h"
#include "server/storage/overlay_file_system.h"

namespace pintle::server {

std::map<std::string_view, std::string> ReadStoredMeta(storage::FileSystem& files,
                                                       const std::string& data_dir,
                                                       const std::vector<std::string_view>& names) {
  storage::OverlayFileSystem read_only(files);
  const auto backend =
      conversion::OpenAnyStore(read_only, storage::ActiveOrOldestStore(files, data_dir));
  std::map<std::string_view, std::string> found;
  if (!backend.ok()) return found;
  for (const std::string_view name : names) {
    absl::StatusOr<std::string> value = (*backend)->Get(kv::ServerKey(name));
    if (value.ok()) found[name] = *std::move(value);
  }
  return found;
}

}  // namespace pintle::server
