#include "server/replica/space/disk_space.h"

#include <algorithm>

#include "kv/errors.h"
#include "kv/kept_revisions.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/space/deletion_size.h"

namespace pintle::server::replica {
namespace {

// The reserve is the minimum plus half of the store.
constexpr uint64_t kMinReserveBytes = uint64_t{4} << 20;
constexpr uint64_t kMaxReserveBytes = uint64_t{64} << 20;
// With this many times the least free space, readers still end before writes have to.
constexpr uint64_t kNearlyFullFactor = 4;

}  // namespace

bool DiskSpace::write_failed() const {
  return deps_.store_mailbox.waits_for_room() || deps_.log_mailbox.waits_for_room();
}

bool DiskSpace::full() const { return free_space_.low() || write_failed(); }

bool DiskSpace::OthersHaveSpace() const {
  return deps_.peer_space.QuorumHasSpace(deps_.cluster.voters(), /*without=*/deps_.options.self());
}

absl::Status DiskSpace::Check(RequestKind kind, std::string_view body) {
  const MemberOptions& options = deps_.options;
  if (deps_.quota.ExceededBy(kind, body)) {
    deps_.quota.Refused();
    deps_.alarms.Raise(
        {.member_id = options.member_id, .type = kv::AlarmType::kNoSpace, .automatic = true});
    return kv::ErrNoSpace();
  }
  // Not left to the alarm, which may never be applied on a full disk.
  if (!full() || OthersHaveSpace()) return absl::OkStatus();
  if (Quota::TakesRoom(kind, body)) return kv::ErrNoSpace();
  if (options.reserve == nullptr) return absl::OkStatus();
  const uint64_t free = deps_.files.FreeBytes(options.data_dir).value_or(0);
  return CheckDeletionFits(*deps_.store.view(), kind, body, free + options.reserve->size_bytes());
}

void DiskSpace::Measure(bool with_store_files) {
  kSnapshotThread.Check();
  const MemberOptions& options = deps_.options;
  if (with_store_files) store_file_bytes_ = deps_.data_dir.StoreBytes();
  if (options.reserve != nullptr) {
    const uint64_t store = std::max<uint64_t>(store_file_bytes_, deps_.store.size_bytes());
    options.reserve->Resize(std::min(kMinReserveBytes + store / 2, kMaxReserveBytes),
                            /*keep_free_bytes=*/2 * options.least_room_bytes);
  }
  const std::string store_folder = deps_.data_dir.store_folder();
  free_space_.Look({deps_.data_dir.log_folder(), store_folder}, write_failed());
  const bool nearly_full =
      !free_space_.ample() && deps_.files.FreeBytes(store_folder).value_or(UINT64_MAX) <
                                  kNearlyFullFactor * options.least_room_bytes;
  if (options.archive_feed != nullptr) options.archive_feed->LimitHeld(deps_.store.size_bytes());
  kv::KeptRevisions::Expire(*deps_.store.view(), absl::ToUnixSeconds(deps_.clock.Now()));
  deps_.frozen_readers.EndHoarders(deps_.clock.Now(), deps_.store.size_bytes(), nearly_full);
}

}  // namespace pintle::server::replica
