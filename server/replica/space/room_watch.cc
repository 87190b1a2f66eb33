#include "server/replica/space/room_watch.h"

#include "absl/status/statusor.h"
#include "base/log.h"

namespace pintle::server::replica {

void RoomWatch::Look(const std::vector<std::string>& folders, bool write_failed) {
  if (least_bytes_ == 0) return;
  const uint64_t enough = low() || write_failed ? least_bytes_ + least_bytes_ / 2 : least_bytes_;
  constexpr uint64_t kAmpleBytes = uint64_t{1} << 30;
  bool ample = true;
  for (const std::string& folder : folders) {
    const absl::StatusOr<uint64_t> free = files_.FreeBytes(folder);
    ample = ample && free.value_or(0) >= enough + kAmpleBytes;
    if (!free.ok() || *free >= enough) continue;
    ample_ = false;
    if (!low_.exchange(true)) {
      base::LogError(
          "no space left: {} bytes are free in {}; the disk is considered full until {} are free",
          *free, folder, least_bytes_ + least_bytes_ / 2);
    }
    return;
  }
  ample_ = ample;
  if (low_.exchange(false)) base::LogInfo("disk space is available again");
}

}  // namespace pintle::server::replica
