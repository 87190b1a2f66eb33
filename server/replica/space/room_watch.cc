#include "server/replica/space/room_watch.h"

#include "absl/status/statusor.h"
#include "base/log.h"

namespace pintle::server::replica {

void RoomWatch::Look(const std::vector<std::string>& folders, bool write_failed) {
  if (least_bytes_ == 0) return;
  const uint64_t enough = low() || write_failed ? least_bytes_ + least_bytes_ / 2 : least_bytes_;
  for (const std::string& folder : folders) {
    const absl::StatusOr<uint64_t> free = files_.FreeBytes(folder);
    if (!free.ok() || *free >= enough) continue;
    if (!low_.exchange(true)) {
      base::LogError(
          "no space left: {} bytes are free in {}; the disk is considered full until {} are free",
          *free, folder, least_bytes_ + least_bytes_ / 2);
    }
    return;
  }
  if (low_.exchange(false)) base::LogInfo("disk space is available again");
}

}  // namespace pintle::server::replica
