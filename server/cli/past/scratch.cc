#include "server/cli/past/scratch.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/advice.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::cli {

absl::StatusOr<std::unique_ptr<Scratch>> Scratch::Create() {
  // /tmp is often in memory, and a store is large.
  const char* const chosen = std::getenv("TMPDIR");
  const std::string parent = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
  std::string path = std::filesystem::absolute(parent + "/pintle-past-XXXXXX");
  if (mkdtemp(path.data()) != nullptr) return std::unique_ptr<Scratch>(new Scratch(path));
  return base::WithAdvice(absl::ErrnoToStatus(errno, "cannot create a directory in " + parent),
                          "Set TMPDIR to a directory with room for twice the store.");
}

Scratch::~Scratch() { files_->RemoveFolder(path_).IgnoreError(); }

absl::StatusOr<std::unique_ptr<kv::Backend>> Scratch::OpenStore(
    const std::string& directory) const {
  return storage::SegmentStore::Open(
      {.directory = directory, .files = files_.get(), .max_open_files = 256});
}

}  // namespace pintle::server::cli
