// PeerMemory: the other members' memory limits, since each of them has to apply what this one
// admits (docs/decisions/0013-memory-limits.md#large-requests).
//
// A limit must also count while its member is down. So it is kept in the data directory, and every
// member passes on the limits that it knows, for those that have never met that member.
//
// Threads: any. Bound: kMaxEntries. A file that cannot be read or written is only logged.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/replica/clock.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/membership/member_list.h"
#include "server/storage/file_system.h"

namespace pintlepb {
class MemberStatus;
}

namespace pintle::server::replica {

class PeerMemory {
 public:
  static constexpr size_t kMaxEntries = 256;
  // For so long after a member's own report, others' reports about it are taken for outdated.
  static constexpr absl::Duration kOwnReportCountsFor = absl::Seconds(5);

  struct Dependencies {
    uint64_t self = 0;
    int64_t own_limit_bytes = 0;
    const Clock& clock;
    storage::FileSystem& files;
    std::string path;
    std::function<std::shared_ptr<const MemberList>()> members;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit PeerMemory(Dependencies dependencies);

  struct Limit {
    uint64_t member = 0;
    int64_t bytes = 0;
  };
  // Among the present members, learners included. nullopt: none is lower than this member's.
  std::optional<Limit> Lowest() const;

  // Called once a second. It also repeats a write of the file that has failed.
  void AddTo(pintlepb::MemberStatus& status);
  void Heard(const pintlepb::MemberStatus& status);

 private:
  struct Entry {
    int64_t bytes = 0;
    absl::Time reported_itself = absl::InfinitePast();
  };

  void ScheduleSave();
  void Save();

  const Dependencies deps_;
  TaskSlot save_;
  std::atomic<bool> is_unsaved_ = false;
  mutable base::Mutex mutex_;
  std::map<uint64_t, Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
