#include "server/process/webui/disk_usage.h"

#include <sys/stat.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "base/mutex.h"

namespace pintle::server::webui {
namespace {

using BytesByInode = std::map<std::pair<dev_t, ino_t>, uint64_t>;

// A file that was deleted meanwhile takes no space.
void AddFile(const std::filesystem::path& path, BytesByInode& files) {
  constexpr uint64_t kBlockBytes = 512;
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return;
  files[{status.st_dev, status.st_ino}] = static_cast<uint64_t>(status.st_blocks) * kBlockBytes;
}

bool AddDirectory(const std::string& directory, BytesByInode& files) {
  namespace fs = std::filesystem;
  AddFile(directory, files);
  std::error_code error;
  // The root of a file system has a lost+found that only root may read.
  fs::recursive_directory_iterator entry(directory, fs::directory_options::skip_permission_denied,
                                         error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (files.size() >= DiskUsage::kMaxFiles) return false;
    AddFile(entry->path(), files);
  }
  return !error;
}

}  // namespace

struct DiskUsage::State {
  std::vector<std::string> directories;

  base::Mutex mutex;
  bool measuring ABSL_GUARDED_BY(mutex) = false;
  std::optional<Space> space ABSL_GUARDED_BY(mutex);
  std::optional<std::chrono::steady_clock::time_point> measured ABSL_GUARDED_BY(mutex);
};

std::optional<DiskUsage::Space> DiskUsage::Measure(std::span<const std::string> directories) {
  std::optional<Space> result;
  BytesByInode files;
  for (const std::string& directory : directories) {
    if (directory.empty()) continue;
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(directory, error);
    if (error || !AddDirectory(directory, files)) return std::nullopt;
    if (!result || space.available < result->free_bytes) {
      result = Space{.free_bytes = space.available, .capacity_bytes = space.capacity};
    }
  }
  for (const auto& [inode, bytes] : files) result->used_bytes += bytes;
  return result;
}

DiskUsage::DiskUsage(replica::LocalMember& member, std::vector<std::string> directories)
    : member_(member), state_(std::make_shared<State>()) {
  state_->directories = std::move(directories);
}

std::optional<DiskUsage::Space> DiskUsage::Read() {
  const base::MutexLock lock(state_->mutex);
  const absl::Duration age =
      state_->measured ? absl::FromChrono(std::chrono::steady_clock::now() - *state_->measured)
                       : absl::InfiniteDuration();
  if (age >= kInterval && !std::exchange(state_->measuring, true)) {
    member_.RunInBackground([state = state_] {
      const std::optional<Space> space = Measure(state->directories);
      const base::MutexLock done(state->mutex);
      state->measuring = false;
      state->space = space;
      state->measured = std::chrono::steady_clock::now();
    });
  }
  return age <= kMaxAge ? state_->space : std::nullopt;
}

}  // namespace pintle::server::webui
