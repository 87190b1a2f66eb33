#include "server/startup/stored_meta.h"

#include <utility>

#include "absl/strings/str_format.h"
#include "kv/record/record.h"
#include "server/conversion/leveldb_store.h"
#include "server/storage/data_dir.h"
#include "server/storage/overlay_file_system.h"

namespace pintle::server {

std::map<std::string_view, std::string> ReadStoredMeta(storage::FileSystem& files,
                                                       const std::string& data_dir,
                                                       const std::vector<std::string_view>& names) {
  storage::OverlayFileSystem read_only(files);
  const std::string store = data_dir + "/member/store";
  const uint64_t number = storage::ParsePointer(files.ReadWhole(store).value_or("")).value_or(1);
  const auto backend = conversion::OpenAnyStore(read_only, absl::StrFormat("%s-%d", store, number));
  std::map<std::string_view, std::string> found;
  if (!backend.ok()) return found;
  for (const std::string_view name : names) {
    absl::StatusOr<std::string> value = (*backend)->Get(kv::ServerKey(name));
    if (value.ok()) found[name] = *std::move(value);
  }
  return found;
}

}  // namespace pintle::server
